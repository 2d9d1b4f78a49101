# PostgreSQL instead of Consul: the Secret coordsvc-postgres, key url.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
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
                  - name: COORDSVC_POSTGRES_URL_FILE
                    value: /etc/coordsvc/postgres/url
                volumeMounts:
                  - name: postgres
                    mountPath: /etc/coordsvc/postgres
                    readOnly: true
            volumes:
              - name: postgres
                secret:
                  secretName: coordsvc-postgres
                  defaultMode: 0440
                  items:
                    - key: url
                      path: url
  # The database, or its pooler, takes the place of Consul: in any namespace, or outside the cluster.
  - target:
      kind: NetworkPolicy
      name: coordsvc
    patch: |
      - op: add
        path: /spec/egress/2
        value:
          to:
            - namespaceSelector: {}
            - ipBlock: {cidr: 0.0.0.0/0, except: [169.254.0.0/16]}
            - ipBlock: {cidr: "::/0", except: ["fe80::/10"]}
          ports:
            - port: 5432
            - port: 6432
