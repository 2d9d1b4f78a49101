# Two Secrets must exist, or the replicas wait for them: coordsvc-engines (amqp-url) and coordsvc-auth (tokens.yaml).
# The guide docs/guides/kubernetes.md makes them.

# How many replicas. They share a PostgreSQL database or a Consul.
replicas: 3

image:
  repository: registry.example.com/coordsvc
  # Empty: the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
# Secrets with the credentials of a registry, such as [{name: registry}].
imagePullSecrets: []

# Authentication. Set exactly one of the two.
auth:
  # The Secret whose key tokens.yaml is the token file.
  existingSecret: coordsvc-auth
  # Turns authentication off, for a trusted network. existingSecret must then be empty.
  insecureNoAuth: false

# HTTPS, between the replicas too. The Secret is one of the type kubernetes.io/tls; "" is HTTP.
tls:
  existingSecret: ""
  # The name in the certificate, by which Prometheus knows the replicas; it trusts the Secret's ca.crt.
  serverName: ""

postgres:
  # The Secret whose key url is postgres://user:password@host:5432/database. If it is set, Consul is not used.
  existingSecret: ""

consul:
  # $(HOST_IP) is the pod's node, on which an agent listens. A Service over several agents or servers does not do: the check
  # is registered with one, and the leader's session has to be made with the same.
  addr: http://$(HOST_IP):8500
  # With access control: the Secret whose key token is the ACL token.
  tokenSecret: ""

rabbitmq:
  # The Secret whose key amqp-url is amqp://user:password@host:5672/vhost, or the URL of another bus. Without a bus, leave that key empty.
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

# For a cluster with the Prometheus operator.
serviceMonitor:
  enabled: false
  # kube-prometheus-stack selects only monitors with {release: <its release>}.
  labels: {}
  interval: 15s
  # The Secret whose key token is a viewer's token, with which Prometheus scrapes.
  tokenSecret: coordsvc-metrics

podAnnotations: {}
nodeSelector: {}
tolerations: []
priorityClassName: ""
