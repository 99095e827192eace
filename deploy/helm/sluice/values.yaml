image:
  # Where you have pushed the image sluice-kubernetes. It is required.
  repository: ""
  # The default is the chart's version.
  tag: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

# The documents with which the chart's server begins: --set-file firstPolicy=policy.yaml
firstPolicy: ""
# The place of the nodes in the policy.
site: main
hall: ""

# A volume with mining programs, which appears at /opt/miners. Example: {hostPath: {path: /opt/miners}}
miners: {}

# The kubelet's --root-dir.
kubeletDir: /var/lib/kubelet
# The prefix of a driver that is installed on the nodes themselves. The GPU Operator's driver needs no setting.
driverPrefix: /usr
nri:
  socket: /var/run/nri/nri.sock
  # With true, a node whose runtime has no NRI does not mine.
  required: false

join:
  # The servers of an existing cluster, as HOST:7070. The chart then runs no server.
  servers: []
  # A token from `sluice token node --uses N`. It admits each name once, so the agents keep their data in dataDir on the node.
  token: ""
  dataDir: /var/lib/sluice/kubernetes
  # Your own Secret, whose key "secret" holds the servers' node secret. For its own server, the chart makes one.
  secretName: ""

agent:
  # The default is every node that the GPU Operator, Node Feature Discovery or GKE has labelled as a GPU node.
  nodeSelector: {}
  tolerations:
    - {key: nvidia.com/gpu, operator: Exists}
  # A request would take room from your pods. Limits cover the miners too.
  resources: {}
  # Flags of `sluice agent`, such as SLUICE_YIELD_LINGER: 1m
  env: {}

server:
  storage: 20Gi
  # The default is the cluster's default class.
  storageClass: ""
  nodeSelector: {}
  tolerations: []
  resources: {}
  # Flags of `sluice server`, such as SLUICE_BACKUP_TO.
  env: {}
