# Where the data lives: embedded (a volume), kubernetes (Secrets), postgres, consul, or url for etcd, ZooKeeper and
# Redis. See docs/run/kubernetes.md.
# It is required.
store: ""

# Installations with the same name on one store are one cluster, and another name shows no data.
# The default is NAMESPACE.RELEASE.
clusterName: ""

# The embedded store has one replica instead.
replicas: 3

# The embedded store's volume. It outlasts `helm uninstall`. Neither value can be changed by an upgrade.
persistence:
  size: 1Gi
  # Empty: the cluster's default.
  storageClass: ""

fullnameOverride: ""

image:
  repository: registry.example.com/coordsvc
  # Empty: the chart's appVersion.
  tag: ""
  # Such as sha256:…. It takes precedence over the tag.
  digest: ""
  pullPolicy: IfNotPresent
# Secrets with the credentials of a registry, such as [{name: registry}].
imagePullSecrets: []

auth:
  # The Secret whose key tokens.yaml is the token file. If there is no Secret coordsvc-auth, the chart
  # creates one, and the first replica adds an admin's token. Any other name must exist.
  existingSecret: coordsvc-auth
  # Entries for the chart's own token file, such as
  # [{namespace: orders, name: worker, scope: worker, groups: [orders], bind_to_pod: true}]. A change rolls the replicas.
  serviceAccounts: []
  # Turns authentication off, for a trusted network.
  insecureNoAuth: false

# HTTPS, between the replicas too. The Secret is one of the type kubernetes.io/tls; "" is HTTP.
tls:
  existingSecret: ""
  # The name in the certificate, by which Prometheus knows the replicas; it trusts the Secret's ca.crt.
  serverName: ""

postgres:
  # The Secret whose key url is postgres://user:password@host:5432/database. With store=postgres, the default is coordsvc-postgres.
  existingSecret: ""

storeURL:
  # With store=url: the Secret whose key url is a --store-url. The default is coordsvc-store.
  existingSecret: ""

consul:
  # $(HOST_IP) is the pod's node, on which an agent listens. A Service over several agents or servers does not do: the check
  # is registered with one, and the leader's session has to be made with the same.
  addr: http://$(HOST_IP):8500
  # With access control: the Secret whose key token is the ACL token.
  tokenSecret: ""

bus:
  # The Secret whose key url is that of RabbitMQ, Redis or Kafka. A new password needs no restart.
  existingSecret: ""

rabbitmq:
  # Without bus.existingSecret: the Secret whose key amqp-url is such a URL. It is read only at the start. "" for no bus.
  # coordsvc-engines may be absent.
  existingSecret: coordsvc-engines

# Any further setting of `coordsvc serve --help`, by the name of its variable. A change rolls the replicas.
settings:
  COORDSVC_CLUSTER: kubernetes
  COORDSVC_HEARTBEAT_TIMEOUT: 15s
  COORDSVC_LOG_FORMAT: json

resources:
  requests:
    cpu: 100m
    memory: 128Mi
  # No CPU limit: throttling pauses the process, which delays crash detection.
  limits:
    # For 3,500 workers with placed work, and their rollout. Add 110Mi for each further 1,000.
    memory: 512Mi

# Seconds between a pod's termination and SIGTERM. Nodes update their routes late, so new connections still arrive.
preStopSleepSeconds: 5
# More than that and the ten seconds that a stop may take.
terminationGracePeriodSeconds: 30

networkPolicy:
  enabled: true
  # The API's allowed callers. The default is every namespace.
  apiFrom:
    - namespaceSelector: {}
  # Where Consul's check comes from. Agents on the host's network come from the node, and need an ipBlock.
  checkFrom:
    - namespaceSelector:
        matchLabels:
          kubernetes.io/metadata.name: consul
      podSelector:
        matchLabels:
          app: consul
  # Allows egress only to the destinations below. Changing one of them does that too. Check them against your platform.
  restrictEgress: false
  # Where names are resolved. The address is that of a cache on the node.
  dnsTo:
    - namespaceSelector:
        matchLabels:
          kubernetes.io/metadata.name: kube-system
    - ipBlock:
        cidr: 169.254.20.10/32
  # Where Consul is: as a pod, or on a node's port.
  consulTo:
    - namespaceSelector:
        matchLabels:
          kubernetes.io/metadata.name: consul
      podSelector:
        matchLabels:
          app: consul
    - ipBlock:
        cidr: 10.0.0.0/8
    - ipBlock:
        cidr: 172.16.0.0/12
    - ipBlock:
        cidr: 192.168.0.0/16
  # Where PostgreSQL or its pooler is, on 5432 and 6432: in any namespace, or outside the cluster.
  postgresTo:
    - namespaceSelector: {}
    - ipBlock:
        cidr: 0.0.0.0/0
        except: [169.254.0.0/16]
    - ipBlock:
        cidr: ::/0
        except: [fe80::/10]
  # Where the API server is, on 443 and 6443. The policy sees its real address, not that of its Service.
  apiServerTo:
    - namespaceSelector: {}
    - ipBlock:
        cidr: 0.0.0.0/0
        except: [169.254.0.0/16]
    - ipBlock:
        cidr: ::/0
        except: [fe80::/10]
  rabbitmqTo:
    - namespaceSelector:
        matchLabels:
          kubernetes.io/metadata.name: rabbitmq
  # Where webhooks may go, on 443, 80, 8443 and 8080. The service itself refuses link-local addresses and clouds' metadata services as well.
  # An ipBlock does not match pods with every network plugin.
  webhooksTo:
    - namespaceSelector: {}
    - ipBlock:
        cidr: 0.0.0.0/0
        except: [169.254.0.0/16]
    - ipBlock:
        cidr: ::/0
        except: [fe80::/10]
  # Further rules, for example to a collector of traces.
  extraEgress: []

# With store=kubernetes: gives the Lease the API server's priority for elections. It needs a cluster's administrator.
flowSchema:
  enabled: false

# For a cluster with the Prometheus operator.
serviceMonitor:
  enabled: false
  # kube-prometheus-stack selects only monitors with {release: <its release>}.
  labels: {}
  interval: 15s
  # The Secret whose key token is a viewer's token, with which Prometheus scrapes.
  tokenSecret: coordsvc-metrics

service:
  type: ClusterIP
  annotations: {}

ingress:
  enabled: false
  className: ""
  annotations: {}
  # Such as [{host: coordsvc.example.com}]. Each may have paths: [{path: /, pathType: Prefix}].
  hosts: []
  # Such as [{secretName: coordsvc-ingress, hosts: [coordsvc.example.com]}].
  tls: []

serviceAccount:
  annotations: {}

# OpenShift chooses the user itself: set runAsUser, runAsGroup and fsGroup to null.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532
  seccompProfile:
    type: RuntimeDefault
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities:
    drop: [ALL]

# Containers beside each replica, such as Cloud SQL's proxy.
sidecars: []

# As in a pod's spec.
extraEnv: []
extraVolumes: []
extraVolumeMounts: []
affinity: {}
podLabels: {}
podAnnotations: {}
nodeSelector: {}
tolerations: []
priorityClassName: ""
