# Three replicas on Secrets and a Lease.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: coordsvc
resources:
  - ../../base
components:
  - ../../components/auth-file
  - ../../components/kubernetes
  - ../../components/defaults
replicas:
  - name: coordsvc
    count: 3
