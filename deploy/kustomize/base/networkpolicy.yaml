# Probes come from the node's kubelet, which every policy lets through.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: coordsvc
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: coordsvc
      app.kubernetes.io/instance: coordsvc
  policyTypes: [Ingress, Egress]
  ingress:
    # Workers, the dashboard, Prometheus: from every namespace. Narrow it by labels of namespaces, and leave the other replicas in:
    # they forward to the leader.
    - from:
        - namespaceSelector: {}
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: coordsvc
              app.kubernetes.io/instance: coordsvc
      ports:
        - port: http
    # Consul's check. Of agents on the host's network it comes from the node, and needs an ipBlock.
    - from:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: consul
          podSelector:
            matchLabels:
              app: consul
      ports:
        - port: check
  egress:
    - to:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: coordsvc
              app.kubernetes.io/instance: coordsvc
      ports:
        - port: http
    # Names. The address is that of a cache on the node.
    - to:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: kube-system
        - ipBlock:
            cidr: 169.254.20.10/32
      ports:
        - port: 53
          protocol: UDP
        - port: 53
          protocol: TCP
    # Consul, as a pod or on a node's port, without and with TLS.
    - to:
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
      ports:
        - port: 8500
        - port: 8501
    # RabbitMQ, without and with TLS.
    - to:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: rabbitmq
      ports:
        - port: 5672
        - port: 5671
    # Webhooks. The service itself refuses link-local addresses and clouds' metadata services as well.
    # An ipBlock does not match pods with every network plugin.
    - to:
        - namespaceSelector: {}
        - ipBlock:
            cidr: 0.0.0.0/0
            except: [169.254.0.0/16]
        - ipBlock:
            cidr: ::/0
            except: [fe80::/10]
      ports:
        - port: 443
        - port: 80
        - port: 8443
        - port: 8080
