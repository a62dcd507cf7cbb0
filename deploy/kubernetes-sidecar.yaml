# Three copies of a service in any language, each with `gyre agent` in its pod: docs/guides/sidecar.md. Before:
#   gyre keygen key
#   kubectl create secret generic web-key --from-file=key
# Replace `web` by your service, and what it listens to. It must answer on 127.0.0.1 only.
apiVersion: v1
kind: Service
metadata: { name: web }
spec:
  selector: { app: web }
  # Clients ask the agents; any of them leads to the copy that owns the user.
  ports:
    - { name: http, port: 80, targetPort: 8080 }
---
apiVersion: v1
kind: Service
metadata: { name: web-members }
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app: web }
  ports:
    - { name: gossip, port: 7946, protocol: UDP }
    - { name: streams, port: 7946, protocol: TCP }
---
apiVersion: v1
kind: ConfigMap
metadata: { name: web-agent }
data:
  gyre.yaml: |
    cluster: web
    seed: [web-members:7946]
    key-file: /etc/gyre-key/key
    observe: 0.0.0.0:9700
    notice: 5
    service:
      url: http://127.0.0.1:3000
      listen: 0.0.0.0:8080
      key: header x-user
      health: /healthz
      acquire: /slots/acquire
      release: /slots/release
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: web }
spec:
  serviceName: web-members
  replicas: 3
  podManagementPolicy: Parallel
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      terminationGracePeriodSeconds: 60
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: { matchLabels: { app: web } }
      containers:
        - name: web
          image: web
          securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
          resources: { requests: { cpu: 100m, memory: 128Mi } }
          lifecycle:
            # All containers of a pod are stopped at the same moment. The service goes on until its agent has handed off the
            # slots with their state: that takes the notice and up to 25 s.
            preStop: { exec: { command: [sleep, '35'] } }
        - name: agent
          image: gyre
          args: [agent, --config=/etc/gyre/gyre.yaml, --id=$(POD_NAME), '--bind=$(POD_IP):7946']
          env:
            - { name: POD_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: POD_IP, valueFrom: { fieldRef: { fieldPath: status.podIP } } }
          securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
          resources: { requests: { cpu: 50m, memory: 96Mi }, limits: { memory: 256Mi } }
          # Not the service's own: it is behind the agent.
          readinessProbe: { httpGet: { path: /readyz, port: 9700 }, periodSeconds: 2 }
          livenessProbe:
            { httpGet: { path: /healthz, port: 9700 }, periodSeconds: 10, failureThreshold: 6 }
          volumeMounts:
            - { name: config, mountPath: /etc/gyre, readOnly: true }
            - { name: key, mountPath: /etc/gyre-key, readOnly: true }
      volumes:
        - { name: config, configMap: { name: web-agent } }
        - { name: key, secret: { secretName: web-key, defaultMode: 0o440 } }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: web }
spec:
  maxUnavailable: 1
  selector: { matchLabels: { app: web } }
