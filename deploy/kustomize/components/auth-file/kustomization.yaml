# The token file is the key tokens.yaml of the Secret coordsvc-auth. ../no-auth is the alternative.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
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
                  - name: COORDSVC_AUTH_FILE
                    value: /etc/coordsvc/auth/tokens.yaml
                volumeMounts:
                  # The directory and not the file (subPath), or a changed Secret would not show.
                  - name: auth
                    mountPath: /etc/coordsvc/auth
                    readOnly: true
            volumes:
              - name: auth
                secret:
                  secretName: coordsvc-auth
                  defaultMode: 0440
                  items:
                    - key: tokens.yaml
                      path: tokens.yaml
