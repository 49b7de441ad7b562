# See docs/kubernetes.md. Objects are named after the release. The comments assume the release "keelmq".

# The image that you have built from deploy/Dockerfile. Empty means keelmq:VERSION, with the chart's appVersion.
image: ""
imagePullPolicy: IfNotPresent
# The names of Secrets.
imagePullSecrets: []
# More labels for all objects.
labels: {}

# The parts broker, nameServer, stableAddress and jobs also take these values for their pods, in the formats of Kubernetes:
#   podLabels, podAnnotations, nodeSelector, tolerations, priorityClassName, serviceAccountName
#   env, volumes, volumeMounts            are added to those of the chart. KEELMQ_JAVA_OPTS in env has options for the JVM
#   podSecurityContext, securityContext   replace those of the chart

broker:
  # Changing it does not change a broker group. A broker becomes ready only when it is in a group.
  replicas: 3
  # The names of more broker groups, such as [g1, g2]: see docs/scaling.md. Removing a name does not remove its group.
  # The groups take the brokers in turn, three at a time. With five brokers each group has five, and with fewer than three, one.
  groups: []
  # The setting memory. What the container's limit has beyond it is page cache for the log.
  memory: 1GiB
  resources:
    requests: { cpu: "1" }
    limits: { memory: 2Gi }
  # docs/kubernetes.md has the steps to change the size. An empty class is the cluster's default.
  storage:
    size: 100Gi
    className: ""
  # More settings of docs/configuration.md, such as `remoting.deduplicate: on`. They override those of the chart.
  settings: {}

nameServer:
  replicas: 2
  resources:
    requests: { cpu: 100m }
    limits: { memory: 512Mi }
  settings: {}

# The Jobs that set the cluster up, back it up and restore it. The first has a service account of its own.
jobs:
  resources:
    requests: { cpu: 100m }
    limits: { memory: 768Mi }
  # How long the Job keelmq-setup and its log stay after its end.
  keepSeconds: 86400

# Topics, consumer groups, users, rules and quotas, as the lines of docs/definitions.md. Removing one deletes nothing.
#   - { topic: orders, queues: 8, retention: 7d }
#   - { rule: "Topic:orders", user: shop, actions: [Pub, Sub] }
definitions: []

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
  # The name of a Secret whose keys are the names of more users, and whose values are their first secrets. `definitions` has their rules.
  applications: ""

tls:
  # Each pod reads tls.crt, tls.key and ca.crt from a Secret with its name, such as keelmq-0-tls or keelmq-ns-1-tls.
  # In a running cluster, switch TLS on before the stable address: HAProxy cannot check servers with and without TLS at once.
  enabled: false
  # With a name, cert-manager fills these Secrets. The issuer must be a private authority.
  # Without one, create them yourself. docs/kubernetes.md says what each certificate needs.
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

outside:
  # Adds the Service keelmq-outside for applications outside Kubernetes. Without users, everybody who reaches it can use the cluster.
  enabled: false
  # LoadBalancer, or NodePort. For NodePort, choose ports of its range, such as 30876 and 30081.
  type: LoadBalancer
  # The IPv4 address or name by which these applications reach the Service.
  host: ""
  nameServerPort: 9876
  # The Service also has this port minus 2.
  brokerPort: 8081
  annotations: {}
  # The addresses that a load balancer admits, such as [192.0.2.0/24].
  sourceRanges: []

networkPolicy:
  # Lets other pods reach only the brokers' client and ops ports.
  enabled: true
  # More ports that they may reach.
  ports: []

monitoring:
  # Adds a PodMonitor and the alerts for the Prometheus operator, and a ConfigMap with the dashboard for Grafana.
  enabled: false
  # The labels by which your Prometheus selects monitors and rules, and your Grafana dashboards.
  labels: {}
  dashboardLabels: { grafana_dashboard: "1" }
  interval: 15s
  # With users: the name of a Secret with the keys username and password, of a user that has Get on Cluster:*.
  secret: ""

archive:
  # s3://BUCKET/PREFIX, where old messages go: see docs/archive.md. Empty switches the archive off.
  # For file:///FOLDER, give the brokers a volume that they share, with broker.volumes and broker.volumeMounts.
  url: ""
  # The age at which messages move there. With an empty one, the archive is read but does not grow.
  after: 1d
  # How long an object stays when no message needs it. It also covers backups that cannot keep their objects, below feature level 8.
  grace: 8d
  # The URL of the S3 service, the bucket's region, and whether requests name the bucket in their path or host.
  endpoint: ""
  region: us-east-1
  style: path
  # A Secret whose key `credentials` has the file of archive.s3.credentials. A change needs no restart.
  # If it is empty, the credentials must be in broker.env.
  secret: keelmq-archive
  # The setting archive.s3.role, in place of the Secret: web-identity, container or instance.
  # For the role of a service account, name that in broker.serviceAccountName. The Jobs for backups use it too.
  role: ""

backup:
  # The name of a volume claim that you have created for the backups of this release. Empty switches them off.
  claim: ""
  schedule: 0 3 * * *
  keep: 7
  # Each run lets the cluster keep the archive's objects of all these backups for this long, so the Job may fail for as long.
  hold: 365d
  # Copies the archive's objects into the backups, which then need no store. The claim must have space for the whole archive.
  withObjects: false

restore:
  # The name of a claim with backups. `helm install` then starts the cluster from one of them. Upgrades ignore it.
  claim: ""
  # A folder in that volume.
  backup: latest
  # Goes on although archived messages of the backup are lost, or their store cannot be reached.
  allowMissing: false

# How long the cluster's DNS remembers an answer. A server becomes ready no earlier than this after its start.
dnsCacheSeconds: 30

# The DNS domain of the Kubernetes cluster. HAProxy needs full names.
clusterDomain: cluster.local
