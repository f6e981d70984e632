# Three servers for Kubernetes 1.28 or later. Clients connect to zookeeper:2181. See docs/guides/kubernetes.md.
#
# - Each pod needs its own node. Remove `affinity` to try the manifest on a smaller cluster.
# - The NetworkPolicy opens port 2181 to everyone, and ports 2888 and 3888 to the members. Add a rule for a metrics
#   port.
# - To open the dashboard, run `kubectl port-forward zookeeper-1 8080`. Znodes, history and backups need the login that
#   `menagerie init-admin USER` creates.
# - `kubectl scale` does not change the membership. For five servers, change both `replicas` and `ZOO_SERVERS` before
#   the first start.
# - A change to the pod template restarts no pod. Delete the pods one at a time, each while the other two are ready.
# - `/conf` is regenerated for each pod. If you set `reconfigEnabled=true`, move that directory to the `data` volume.
apiVersion: v1
kind: Service
metadata:
  name: zookeeper
spec:
  selector: { app.kubernetes.io/name: zookeeper }
  ports:
    - { name: client, port: 2181 }
---
apiVersion: v1
kind: Service
metadata:
  name: zookeeper-members
spec:
  clusterIP: None
  # A member is ready only in a quorum, so the members must find each other before they are ready.
  publishNotReadyAddresses: true
  selector: { app.kubernetes.io/name: zookeeper }
  ports:
    - { name: client, port: 2181 }
    - { name: quorum, port: 2888 }
    - { name: election, port: 3888 }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: zookeeper
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app.kubernetes.io/name: zookeeper }
---
# Anyone who can reach the quorum and election ports can impersonate a member.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: zookeeper
spec:
  podSelector:
    matchLabels: { app.kubernetes.io/name: zookeeper }
  ingress:
    - ports: [{ port: 2181 }]
    - ports: [{ port: 2888 }, { port: 3888 }]
      from:
        - podSelector:
            matchLabels: { app.kubernetes.io/name: zookeeper }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: zookeeper
spec:
  serviceName: zookeeper-members
  replicas: 3
  # The number of a pod is its server id.
  ordinals: { start: 1 }
  # If the pods started one after the other, the first would wait for a quorum forever.
  podManagementPolicy: Parallel
  # RollingUpdate would delete a pod even while another one is down, and the ensemble would lose its quorum.
  updateStrategy: { type: OnDelete }
  minReadySeconds: 10
  selector:
    matchLabels: { app.kubernetes.io/name: zookeeper }
  template:
    metadata:
      labels: { app.kubernetes.io/name: zookeeper }
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        seccompProfile: { type: RuntimeDefault }
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: { app.kubernetes.io/name: zookeeper }
      containers:
        - name: zookeeper
          # Replace this with the image that you built from deploy/Dockerfile.
          image: registry.example.com/menagerie:0.12.0
          env:
            - name: ZOO_MY_ID
              valueFrom:
                fieldRef: { fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']" }
            - name: ZOO_SERVERS
              value: >-
                server.1=zookeeper-1.zookeeper-members:2888:3888;2181
                server.2=zookeeper-2.zookeeper-members:2888:3888;2181
                server.3=zookeeper-3.zookeeper-members:2888:3888;2181
            - { name: ZOO_INIT_LIMIT, value: "10" }
            - { name: ZOO_SYNC_LIMIT, value: "5" }
            - { name: ZOO_AUTOPURGE_PURGEINTERVAL, value: "1" }
            - { name: ZOO_4LW_COMMANDS_WHITELIST, value: "srvr,ruok,mntr" }
            # A pod's own name may not resolve yet when it starts. Reach the AdminServer with kubectl port-forward.
            - name: ZOO_CFG_EXTRA
              value: >-
                quorumListenOnAllIPs=true admin.serverAddress=127.0.0.1 admin.snapshot.enabled=true
                admin.restore.enabled=true history.keep=7d,2GiB
          ports:
            - { name: client, containerPort: 2181 }
            - { name: quorum, containerPort: 2888 }
            - { name: election, containerPort: 3888 }
          # A server has ten minutes to load its data.
          startupProbe:
            tcpSocket: { port: client }
            periodSeconds: 2
            failureThreshold: 300
          # This also succeeds without a quorum, because a restart would only delay the quorum.
          livenessProbe:
            exec:
              command: [bash, -c, "exec 3<>/dev/tcp/127.0.0.1/2181 && printf ruok >&3 && grep -q imok <&3"]
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            exec:
              command: [bash, -c, "exec 3<>/dev/tcp/127.0.0.1/2181 && printf srvr >&3 && grep -q ^Mode: <&3"]
            periodSeconds: 5
            timeoutSeconds: 5
          resources:
            requests: { cpu: 500m, memory: 1Gi }
            limits: { memory: 1Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /data, subPath: data }
            - { name: data, mountPath: /datalog, subPath: datalog }
            - { name: scratch, mountPath: /conf, subPath: conf }
            - { name: scratch, mountPath: /logs, subPath: logs }
            - { name: scratch, mountPath: /tmp, subPath: tmp }
      volumes:
        - { name: scratch, emptyDir: {} }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 10Gi }
