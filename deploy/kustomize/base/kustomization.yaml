# The service on an existing Consul, and optionally RabbitMQ. What differs from place to place is in ../overlays, and what is
# a choice is in ../components: one of auth-file and no-auth is needed, or the service refuses to start.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - serviceaccount.yaml
  - statefulset.yaml
  - services.yaml
  - poddisruptionbudget.yaml
  - networkpolicy.yaml
labels:
  - pairs:
      app.kubernetes.io/name: coordsvc
      app.kubernetes.io/instance: coordsvc
    # Not in selectors: Kustomize would write them into the NetworkPolicy's selector of Consul's pods, too.
    includeSelectors: false
    includeTemplates: true
configMapGenerator:
  # Its name ends in a hash of its content, so that a change rolls the replicas.
  - name: coordsvc
    literals:
      - COORDSVC_LISTEN=0.0.0.0:8080
      - COORDSVC_CLUSTER=kubernetes
      - COORDSVC_CONSUL_CHECK_LISTEN=0.0.0.0:8089
      - COORDSVC_HEARTBEAT_TIMEOUT=15s
      - COORDSVC_LOG_FORMAT=json
