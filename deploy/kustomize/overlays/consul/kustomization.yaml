# Three replicas on the Consul agents of their nodes.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: coordsvc
resources:
  - ../../base
components:
  - ../../components/auth-file
  - ../../components/defaults
replicas:
  - name: coordsvc
    count: 3
