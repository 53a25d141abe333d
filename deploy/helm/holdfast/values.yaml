# docs/operating/deployment.md says which secrets must exist, and how to choose the sizes.
image: holdfast:v0.2.0 # for the nodes and the backups
imagePullSecrets: []
clusterDomain: cluster.local
otlpEndpoint: "" # such as http://collector.monitoring:4318

node:
  replicas: 3 # after a change, run "holdfast cluster members add" or "remove"
  shards: 1 # initial number of shards; never change it afterwards
  ordersPerSecond: 0 # 0: derived from the frontends' payment rate limits
  leaderZones: [] # the zones near the frontends, such as [eu-west-1a, eu-west-1b]; needs Kubernetes 1.35
  archiveMiB: 4096 # for each shard and for the directory
  storage: 20Gi
  storageClass: ""
  # No CPU limit: a throttled leader misses its heartbeats.
  resources: {requests: {cpu: "1", memory: 2Gi}, limits: {memory: 2Gi}}
  nodeSelector: {}
  tolerations: []
  affinity: {} # is added to the rule that no two nodes share a machine
  extraArgs: []

frontend:
  image: holdfast:v0.2.0 # upgrade it after the nodes, and roll it back before them
  replicas: 2
  publicURL: https://tickets.example.org
  trustedProxies: [10.0.0.0/8] # the pods of the ingress controller
  payments: none # or stripe
  publishableKey: ""
  # The email server, such as {host: mail.example.org, from: tickets@example.org, username: tickets}: see docs/operating/providers.md.
  # Its password is the file smtp-password of the frontends' secret.
  smtp: {}
  connections: 0 # connection limit per frontend; 0: 20,000, or as many as its limits allow
  settings: {} # extra entries for the settings file: see docs/reference/settings.md
  resources: {requests: {cpu: 500m, memory: 1Gi}, limits: {memory: 1Gi}}
  nodeSelector: {}
  tolerations: []
  affinity: {}
  extraArgs: [] # such as --log-level=warn
  ingress:
    className: "" # such as traefik; empty: no Ingress
    annotations: # only ingress-nginx reads these; for other controllers see docs/operating/frontend.md
      nginx.ingress.kubernetes.io/proxy-body-size: 32m
      nginx.ingress.kubernetes.io/proxy-request-buffering: "off"
      nginx.ingress.kubernetes.io/proxy-buffer-size: 16k

backup: # the location and the recipients are in the secret RELEASE-backup
  enabled: true # a live site without any backups also needs --backups=none in node.extraArgs
  every: 1h
  keep: 48
  claim: "" # a PersistentVolumeClaim to mount at /backups, instead of S3
  resources: {requests: {cpu: 100m, memory: 256Mi}, limits: {memory: 1Gi}}
  nodeSelector: {}
  tolerations: []
  affinity: {}
  extraArgs: [] # such as --personal-days=14

riskQuorum: false # true: upgrade the nodes even if restarting one takes the quorum
restore: "" # data or sales: a job of a restore, for "helm template"

# Namespaces that the network policies let in.
ingressNamespace: ingress
monitoringNamespace: monitoring
