# Turns authentication off, for a trusted network. It also undoes ../auth-file.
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
                  - name: COORDSVC_INSECURE_NO_AUTH
                    value: "true"
                  - name: COORDSVC_AUTH_FILE
                    $patch: delete
                volumeMounts:
                  - mountPath: /etc/coordsvc/auth
                    $patch: delete
            volumes:
              - name: auth
                $patch: delete
