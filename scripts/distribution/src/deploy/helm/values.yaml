# See docs/kubernetes.md. Objects are named after the release. The comments assume the release "keelmq".

# The image that you have built from deploy/Dockerfile. Empty means keelmq:VERSION, with the chart's appVersion.
image: ""
imagePullPolicy: IfNotPresent
# The names of Secrets.
imagePullSecrets: []

broker:
  # Changing it does not change a broker group: see docs/scaling.md.
  replicas: 3
  # The setting memory. What the container's limit has beyond it is page cache for the log.
  memory: 1GiB
  resources:
    requests: { cpu: "1" }
    limits: { memory: 2Gi }
  # Kubernetes does not let you change these two after the installation. An empty class is the cluster's default.
  storage:
    size: 100Gi
    className: ""
  # More settings of docs/configuration.md, such as `remoting.deduplicate: on`. They override those of the chart.
  settings: {}
  nodeSelector: {}
  tolerations: []

nameServer:
  replicas: 2
  resources:
    requests: { cpu: 100m }
    limits: { memory: 512Mi }
  settings: {}
  nodeSelector: {}
  tolerations: []

# Gives each broker a machine without another broker, and likewise the name servers and HAProxy. Switch it off only for a trial.
separateMachines: true

zones:
  # Spreads the pods of each kind evenly over zones. Three brokers need three zones, and wait until there are that many.
  # It needs Kubernetes 1.28, and a storage class with `volumeBindingMode: WaitForFirstConsumer`.
  enabled: false
  # The label of the machines that names their zone.
  topologyKey: topology.kubernetes.io/zone

users:
  enabled: false
  # A Secret with the files users, users.key and cluster.secret of docs/install.md. Restart the pods after you change it.
  secret: keelmq-users
  # The user whose secret is in cluster.secret. The command `keelmq` in a broker's pod runs as this user.
  accessKey: cluster
  # The setting users.protect. docs/security.md has the steps for a running cluster.
  protect: all

tls:
  # Each pod reads tls.crt, tls.key and ca.crt from a Secret with its name, such as keelmq-0-tls or keelmq-ns-1-tls.
  # In a running cluster, switch TLS on before the stable address: HAProxy cannot check servers with and without TLS at once.
  enabled: false
  # With a name, cert-manager fills these Secrets. The issuer must be a private authority.
  # Without one, create them yourself. `helm install` prints what each certificate needs.
  issuer: { name: "", kind: Issuer, group: cert-manager.io }
  # CLUSTER in the identities of docs/tls.md.
  cluster: prod
  # The settings tls.members and tls.clients. docs/tls.md has the steps for a running cluster.
  members: require
  clients: require

stableAddress:
  # Runs HAProxy behind the Service keelmq-stable, and gives all clients that address. HAProxy reads ca.crt only at its start.
  enabled: false
  # HAProxy 2.6 or later.
  image: haproxy:2.6
  replicas: 2
  # Of each HAProxy. A connection takes up to 40 KiB of memory, and two open files.
  maxConnections: 8000
  resources:
    requests: { cpu: 500m }
    limits: { memory: 512Mi }
  nodeSelector: {}
  tolerations: []

# The DNS domain of the Kubernetes cluster. HAProxy needs full names.
clusterDomain: cluster.local
