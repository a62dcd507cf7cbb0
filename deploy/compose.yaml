# Runs a three-member cluster on one machine:
#   docker compose -f deploy/compose.yaml up
#
# The status page of member "a" is at http://localhost:9700/. All members have the same seeds, so any member
# can find the others after a restart. They also share an encryption key, which prevents other processes from
# joining.
x-image: &image { context: .., dockerfile: deploy/Dockerfile }
x-member: &member
  build: *image
  volumes: ['keys:/keys:ro']
  depends_on: { keys: { condition: service_completed_successfully } }
  # The grace period must be longer than a graceful shutdown can take (leaveMs, 25 seconds by default).
  stop_grace_period: 30s

services:
  # Generates the encryption key on the first start, and stores it in a volume for later starts.
  keys:
    build: *image
    user: root
    entrypoint:
      ['sh', '-c', 'test -e /keys/key || { gyre keygen /keys/key && chown node /keys/key; }']
    volumes: ['keys:/keys']
  a:
    <<: *member
    command: agent --id a --cluster compose --key-file /keys/key --bind 0.0.0.0:7946 --advertise 10.77.0.11:7946 --seed a:7946 --seed b:7946 --seed c:7946 --ring jobs --observe 0.0.0.0:9700
    ports: ['127.0.0.1:9700:9700']
    networks: { cluster: { ipv4_address: 10.77.0.11 } }
  b:
    <<: *member
    command: agent --id b --cluster compose --key-file /keys/key --bind 0.0.0.0:7946 --advertise 10.77.0.12:7946 --seed a:7946 --seed b:7946 --seed c:7946 --ring jobs
    networks: { cluster: { ipv4_address: 10.77.0.12 } }
  c:
    <<: *member
    command: agent --id c --cluster compose --key-file /keys/key --bind 0.0.0.0:7946 --advertise 10.77.0.13:7946 --seed a:7946 --seed b:7946 --seed c:7946 --ring jobs
    networks: { cluster: { ipv4_address: 10.77.0.13 } }

networks:
  cluster:
    ipam: { config: [{ subnet: 10.77.0.0/24 }] }

volumes:
  keys:
