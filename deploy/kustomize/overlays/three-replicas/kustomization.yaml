# The same as the chart without `store`: three replicas on Consul, with the cluster name "kubernetes".
# For a new installation, take one of the other overlays.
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
