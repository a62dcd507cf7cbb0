# Five members as a StatefulSet. Before:
#   gyre keygen key
#   kubectl create secret generic gyre --from-file=key
apiVersion: v1
kind: Service
metadata: { name: gyre, labels: { app: gyre } }
spec:
  clusterIP: None
  # A member must find the others before it is ready: otherwise the first ones wait for each other.
  publishNotReadyAddresses: true
  selector: { app: gyre }
  ports:
    - { name: gossip, port: 7946, protocol: UDP }
    - { name: streams, port: 7946, protocol: TCP }
    - { name: observe, port: 9700, protocol: TCP }
---
# With rings in mode majority: never delete a voter's pod by force while its node does not answer. The old process may
# live, and two voters of one id give two majorities: see docs/guides/ownership.md, "Changing voters".
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: gyre }
spec:
  serviceName: gyre
  replicas: 5
  podManagementPolicy: Parallel
  selector: { matchLabels: { app: gyre } }
  template:
    metadata:
      labels: { app: gyre }
      annotations: { prometheus.io/scrape: 'true', prometheus.io/port: '9700' }
    spec:
      # Longer than the notice and a leave may take: see the option leaveMs.
      terminationGracePeriodSeconds: 35
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      # So that a node that fails takes only its share along.
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: { matchLabels: { app: gyre } }
      containers:
        - name: gyre
          image: gyre
          # The namespace may enforce the Pod Security Standard `restricted`.
          securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
          # Without requests, pods are the first to be evicted.
          resources: { requests: { cpu: 50m, memory: 96Mi }, limits: { memory: 256Mi } }
          args:
            - agent
            - --id=$(POD_NAME)
            # Clusters of one name become one if they ever meet: each namespace has its own.
            - --cluster=$(POD_NAMESPACE)
            - --bind=$(POD_IP):7946
            - --seed=gyre:7946
            - --key-file=/etc/gyre/key
            - --snapshot=/var/lib/gyre/snapshot.json
            - --ring=jobs
            - --observe=0.0.0.0:9700
            - --notice=5
          env:
            - { name: POD_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: POD_NAMESPACE, valueFrom: { fieldRef: { fieldPath: metadata.namespace } } }
            - { name: POD_IP, valueFrom: { fieldRef: { fieldPath: status.podIP } } }
          readinessProbe: { httpGet: { path: /readyz, port: 9700 }, periodSeconds: 2 }
          livenessProbe:
            { httpGet: { path: /healthz, port: 9700 }, periodSeconds: 10, failureThreshold: 6 }
          volumeMounts:
            - { name: key, mountPath: /etc/gyre, readOnly: true }
            - { name: state, mountPath: /var/lib/gyre }
      volumes:
        - { name: key, secret: { secretName: gyre, defaultMode: 0o440 } }
  volumeClaimTemplates:
    - metadata: { name: state }
      spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 16Mi } } }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: gyre }
spec:
  # One at a time, so that its slots have moved before the next one goes.
  maxUnavailable: 1
  selector: { matchLabels: { app: gyre } }
