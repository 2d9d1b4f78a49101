# Secrets and a Lease instead of Consul. It needs ../defaults.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - role.yaml
  - rolebinding.yaml
components:
  - ../without-consul
patches:
  - patch: |
      apiVersion: apps/v1
      kind: StatefulSet
      metadata:
        name: coordsvc
      spec:
        template:
          spec:
            containers:
              - name: coordsvc
                env:
                  - name: COORDSVC_KUBERNETES_NAMESPACE
                    valueFrom:
                      fieldRef:
                        fieldPath: metadata.namespace
