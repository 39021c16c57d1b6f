# An image that was built from etc/docker/Dockerfile.
image:
  repository: tessera
  tag: latest
  pullPolicy: IfNotPresent
  pullSecrets: []

# "required" never puts two PD members, or two stores, on one node. "preferred" allows it if there are too few nodes.
antiAffinity: required

# The name of a Secret with ca.crt, tls.crt and tls.key, which enables mutual TLS. The certificate must be valid for
# server and client authentication, and for the names that docs/operations/kubernetes.md lists.
tlsSecret: ""
# Set either tlsSecret or this. Without TLS, all traffic and tokens are unencrypted, and without clusterTokenSecret,
# every pod that can reach the cluster can read and change all data.
insecure: false

# The name of a Secret whose key "token" holds the cluster token, which enables authentication and authorization.
clusterTokenSecret: ""

# The name of a Secret whose key "master.key" holds 64 hexadecimal digits, which enables encryption at rest.
masterKeySecret: ""
# The Secret of the old master key, during a rotation.
previousMasterKeySecret: ""

# The service account of all pods, for example for a cloud role that may write backups or use a KMS key.
serviceAccount:
  # Whether the chart creates the account. Its default name is that of the release.
  create: false
  name: ""
  annotations: {}

pd:
  # Set this before the first installation. To add members later, see docs/operations/pd-high-availability.md.
  replicas: 3
  # Further settings in TOML. They are merged into the chart's settings, which include gc.enable = true.
  config: ""
  storage: { size: 10Gi, className: "" }
  resources:
    requests: { cpu: 500m, memory: 512Mi }
    limits: { memory: 2Gi }
  # How long a restarted pod must be ready before a rolling upgrade continues with the next one.
  minReadySeconds: 10
  # The name of a pod that is not ready. An upgrade then proceeds although PD loses its quorum during each restart.
  ignoreDown: ""
  nodeSelector: {}
  tolerations: []
  # Additions to the container and the pod, in the syntax of Kubernetes.
  env: []
  envFrom: []
  extraVolumes: []
  extraVolumeMounts: []

store:
  replicas: 3
  # The number of stores in each pod, from 1 to 20, or "auto". Allow two cores and 3Gi of memory for each. If you lower
  # the number, each pod moves the data of its extra stores away and deletes them. Empty keeps the stores of the volume.
  threads: ""
  config: ""
  storage: { size: 100Gi, className: "" }
  # A store limits its memory use to 75% of the container's limit.
  resources:
    requests: { cpu: "1", memory: 4Gi }
    limits: { memory: 4Gi }
  # Raise this if a restarted store needs longer to catch up with the writes that it missed.
  minReadySeconds: 60
  nodeSelector: {}
  tolerations: []
  env: []
  envFrom: []
  extraVolumes: []
  extraVolumeMounts: []
