# Runs a cluster of any size on one machine. See docs/operations/platforms/docker.md.
#   docker compose -f deploy/compose.yaml up --scale member=5
#
# To find the status page of the first member, run:
#   docker compose -f deploy/compose.yaml port member 9700
x-image: &image { context: .., dockerfile: deploy/Dockerfile }

services:
  # Generates the encryption key on the first start, and stores it in a volume for later starts.
  keys:
    build: *image
    user: root
    entrypoint:
      ['sh', '-c', 'test -e /keys/key || { gyre keygen /keys/key && chown node /keys/key; }']
    volumes: ['keys:/keys']
  member:
    build: *image
    deploy: { replicas: 3 }
    # The service name resolves to all containers. Each member advertises the address from which it reaches
    # them, and derives its id from the container's host name.
    command: agent --cluster compose --key-file /keys/key --bind 0.0.0.0:7946 --seed member:7946 --ring jobs --observe 0.0.0.0:9700 --public-status
    # Docker chooses a free host port for each container. A browser's requests do not arrive over the container's
    # loopback interface, so they need --public-status. Remove that flag if you publish the port to other hosts.
    ports: ['127.0.0.1::9700']
    volumes: ['keys:/keys:ro']
    depends_on: { keys: { condition: service_completed_successfully } }
    restart: on-failure
    # The grace period must be longer than a graceful shutdown can take (leaveMs, 25 seconds by default).
    stop_grace_period: 30s

volumes:
  keys:
