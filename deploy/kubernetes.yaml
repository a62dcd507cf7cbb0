# Runs five gyre members as a StatefulSet. Create the encryption key before you apply this file:
#   gyre keygen key
#   kubectl create secret generic gyre --from-file=key
#
# See docs/operations/platforms/kubernetes.md.
apiVersion: v1
kind: Service
metadata: { name: gyre, labels: { app: gyre } }
spec:
  clusterIP: None
  # Members must be able to find each other before they are ready. Otherwise, the first pods would wait for
  # each other.
  publishNotReadyAddresses: true
  selector: { app: gyre }
  ports:
    - { name: gossip, port: 7946, protocol: UDP }
    - { name: streams, port: 7946, protocol: TCP }
    - { name: observe, port: 9700, protocol: TCP }
---
# WARNING: If you use a ring in majority mode, never force-delete a voter's pod while its node is unreachable.
# The old process may still be running, and two voters with the same id can give a slot two owners. See
# docs/guides/partitions.md#safety-rules.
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
      annotations:
        prometheus.io/scrape: 'true'
        prometheus.io/port: '9700'
        # Keep the cluster port out of a service mesh, whose proxy would delay the detection of a crash.
        traffic.sidecar.istio.io/excludeInboundPorts: '7946'
        traffic.sidecar.istio.io/excludeOutboundPorts: '7946'
        config.linkerd.io/skip-inbound-ports: '7946'
        config.linkerd.io/skip-outbound-ports: '7946'
    spec:
      # The grace period must be longer than the notice period (--notice) plus a graceful shutdown (leaveMs,
      # 25 seconds by default).
      terminationGracePeriodSeconds: 35
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      # Spread the pods across nodes, so that a node failure affects as few members as possible.
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: { matchLabels: { app: gyre } }
      containers:
        - name: gyre
          image: gyre
          # These settings satisfy the `restricted` Pod Security Standard, which the namespace may enforce.
          securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
          # Pods without resource requests are the first to be evicted when a node runs short of resources.
          resources: { requests: { cpu: 50m, memory: 96Mi }, limits: { memory: 256Mi } }
          args:
            - agent
            - --id=$(POD_NAME)
            # The cluster is named after the namespace, because two clusters with the same name merge if their
            # members ever contact each other.
            - --cluster=$(POD_NAMESPACE)
            # With the brackets, the address is valid on both IPv4 and IPv6 pods.
            - --bind=[$(POD_IP)]:7946
            - --seed=gyre:7946
            - --key-file=/etc/gyre/key
            - --snapshot=/var/lib/gyre/snapshot.json
            - --ring=jobs
            - --observe=[::]:9700
            - --notice=5
            # Add --crash-probation if the other pods can carry the whole load. See
            # docs/operations/member-failures.md#crash-loops.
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
  # Evict one pod at a time, so that each member can hand off its slots before the next member stops.
  maxUnavailable: 1
  selector: { matchLabels: { app: gyre } }
