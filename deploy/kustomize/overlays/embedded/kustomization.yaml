# One replica on a volume.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: coordsvc
resources:
  - ../../base
components:
  - ../../components/auth-file
  - ../../components/embedded
  - ../../components/defaults
