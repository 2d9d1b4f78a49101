# Three replicas on PostgreSQL: the Secret coordsvc-postgres, key url.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: coordsvc
resources:
  - ../../base
components:
  - ../../components/auth-file
  - ../../components/postgres
  - ../../components/defaults
replicas:
  - name: coordsvc
    count: 3
