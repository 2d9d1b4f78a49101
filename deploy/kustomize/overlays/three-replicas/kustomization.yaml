# Three replicas. Copy this directory, or name it as a base of your own, and say where your image, Consul and RabbitMQ are.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: coordsvc
resources:
  - ../../base
components:
  - ../../components/auth-file # or ../../components/no-auth
  # - ../../components/postgres # instead of Consul
  # - ../../components/consul-token
  # - ../../components/service-monitor
replicas:
  - name: coordsvc
    count: 3
images:
  - name: coordsvc
    newName: registry.example.com/coordsvc
    newTag: unversioned
