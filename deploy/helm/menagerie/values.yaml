# See docs/guides/kubernetes.md. Unknown values are rejected.
#
# These global values apply: imageRegistry replaces the registry of image.repository, imagePullSecrets adds to
# image.pullSecrets, storageClass and defaultStorageClass are defaults for persistence.storageClass, and
# compatibility.openshift.adaptSecurityContext is a default for `openshift`.

# The number of voters: 1, 3, 5 or 7. Change it with `helm upgrade`. New servers catch up as observers and then vote.
# Existing pods restart only if there was one replica. A pod is ready while its server votes in a quorum, and stays live
# without a quorum. `helm test` checks that exactly this many voters are serving, and writes a znode.
replicas: 3

image:
  # The published chart names the published image. In a checkout, set this to the image that you built from
  # deploy/Dockerfile: "menagerie" works only on nodes that already have it, and the chart warns of it.
  repository: menagerie
  # The default is the chart's appVersion.
  tag: ""
  # If set, it replaces the tag.
  digest: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

# The name of the objects. The default is the name of the release.
fullnameOverride: ""
clusterDomain: cluster.local

# For this long after the controller first runs, empty servers may create or restore an ensemble. With 0 they never do.
bootstrapMinutes: 15

# A pod that checks a new configuration, replaces the servers' pods without endangering the quorum, and removes the
# members that are scaled away. It needs a Role in the namespace, and a connection to the Kubernetes API.
controller:
  # Without it, Kubernetes replaces the pods even if the quorum needs them, and renderings differ from each other.
  enabled: true
  podLabels: {}
  podAnnotations: {}

hooks:
  # A Job that fails `helm upgrade` if the ensemble cannot safely shrink to `replicas`. No other upgrade has a hook.
  shrink: true
  # The pod of `helm test`.
  test: true
  # These pods never end if they get a sidecar. Turn it off here.
  podLabels: {}
  podAnnotations: {}

# Further lines of zoo.cfg. Keys that the chart manages and invalid values are rejected.
config:
  tickTime: 2000
  initLimit: 10
  syncLimit: 5
  autopurge.snapRetainCount: 3
  autopurge.purgeInterval: 1
  # Keeps history and undo through a rolling restart. The size must fit into the volumes beside the data.
  history.keep: 7d,2GiB
  answerOversizeRequests: true
  enforceQuota: true
  4lw.commands.whitelist: srvr,ruok

# Generated passwords are stored in the Secrets NAME-users and NAME-auth, and are kept across upgrades. A password
# cannot contain control characters or "${".
auth:
  # Whether clients must log in with SASL. Servers always do. Anyone who can reach the client port can run srvr and
  # ruok. The AdminServer listens only inside each pod.
  requireClientLogin: true
  # The users that get a generated password.
  users: [app]
  # Instead of `users`: a Secret whose keys are user names, and whose values are passwords.
  existingUsersSecret: ""
  # Instead of generated passwords: a Secret with the keys admin-password and quorum-password.
  existingSecret: ""

# TLS for clients and between servers. It cannot be turned on or off after the installation.
# Servers load a renewed certificate without a restart, within seconds of the kubelet updating it. To change the CA,
# first add the new CA certificate to ca.crt.
tls:
  enabled: false
  # A Secret with the keys tls.crt, tls.key and ca.crt. The certificate must be valid for server and client use, and
  # for the names *.NAME-members.NAMESPACE.svc.cluster.local and NAME.NAMESPACE.svc.cluster.local.
  existingSecret: ""
  # Instead of existingSecret: the `name` and `kind` of a cert-manager issuer. It must provide ca.crt.
  certManager:
    issuerRef: {}
    duration: 2160h
    renewBefore: 720h
  # Further names for that Certificate.
  extraDnsNames: []
  # Whether clients need a certificate: none, want or need.
  clientAuth: none

# An upgrade cannot change these values.
persistence:
  # At least 1 GB plus five times the data. History uses up to history.keep, and less on a nearly full volume.
  size: 10Gi
  # The default is the cluster's default class. With "-", the claims have no class and bind to existing volumes.
  storageClass: ""
  # A second volume for the transaction log, so that snapshots do not delay its writes. Only for a new installation.
  log:
    enabled: false
    size: 10Gi
    # The default is the class of the first volume.
    storageClass: ""

# The tree's memory limit follows limits.memory. A default is adjusted to a lower limit or a higher request.
resources:
  requests: { cpu: 500m, memory: 1Gi }
  limits: { memory: 1Gi }

# For the pods of the controller and the hooks.
toolResources:
  requests: { cpu: 100m, memory: 128Mi }
  limits: { memory: 256Mi }

backup:
  # A location such as s3://bucket/prefix turns scheduled backups on. The image needs the S3 package.
  to: ""
  interval: 1h
  fullInterval: 1d
  keep: 7
  # The URL of a store other than Amazon's.
  endpoint: ""
  # A Secret with variables such as AWS_REGION, AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.
  credentialsSecret: ""
  # A Secret whose key `password` encrypts the backups.
  passwordSecret: ""

restore:
  # A new release starts with the data of these backups. The last three values are like those of `backup`.
  # The first pod restores only onto an empty volume, within bootstrapMinutes, and if the other seeds have never been
  # part of an ensemble. If that time has passed, install the release again.
  from: ""
  # A zxid or a time. The default is the newest backup.
  at: ""
  # The id of a branch, or a host that has written it. It is needed if several ensembles have written to the location.
  branch: ""
  # Ends the backup's sessions, so that clients which still run see an expiry. Stop those before you set it to false.
  endSessions: true
  endpoint: ""
  credentialsSecret: ""
  passwordSecret: ""

metrics:
  # Serves /metrics on port 7000, without a login.
  enabled: false
  # These two are for the Prometheus Operator, and use the job NAMESPACE/NAME.
  serviceMonitor: { enabled: false, interval: 30s, labels: {} }
  prometheusRule: { enabled: false, labels: {} }
  # A ConfigMap with the dashboard, for Grafana's sidecar.
  grafanaDashboard: { enabled: false, labels: { grafana_dashboard: "1" } }

# Restricts ports 2888 and 3888 to the servers.
networkPolicy:
  enabled: true
  # The NetworkPolicy peers that may reach the client port and the metrics port. An empty list allows all.
  clients: []
  scrapers: []

# Lets a node drain evict only one server at a time.
podDisruptionBudget:
  enabled: true

# With `required`, a pod stays pending rather than share a node with another server.
nodeAntiAffinity: preferred
# With DoNotSchedule, a pod stays pending rather than unbalance the zones.
zoneSpread: ScheduleAnyway
nodeAffinity: {}
nodeSelector: {}
tolerations: []
priorityClassName: ""

# How long every pod must have been ready before a rollout replaces the next one.
minReadySeconds: 10
# A server that is scaled away waits for its removal until 10 of these seconds remain.
terminationGracePeriodSeconds: 30
# How long a server may take to load its data.
startupSeconds: 600

service:
  annotations: {}
serviceAccount:
  annotations: {}
# For the servers' pods. The controller and the hooks have their own.
podAnnotations: {}
podLabels: {}
# A preStop hook other than `exec` replaces the chart's, which lets a server leave the ensemble before it is scaled away.
lifecycle: {}
extraEnv: []
extraVolumes: []
extraVolumeMounts: []

# Leaves out the default user and groups below, because OpenShift assigns its own. `auto` detects OpenShift's API.
openshift: auto
# These defaults meet the `restricted` Pod Security level.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 1000
  runAsGroup: 1000
  fsGroup: 1000
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: { type: RuntimeDefault }
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: { drop: [ALL] }
