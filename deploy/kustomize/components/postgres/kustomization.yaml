# PostgreSQL instead of Consul: the Secret coordsvc-postgres, key url.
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
                  - name: COORDSVC_POSTGRES_URL_FILE
                    value: /etc/coordsvc/postgres/url
                  - name: COORDSVC_CONSUL_ADDR
                    $patch: delete
                  - name: COORDSVC_CONSUL_CHECK_ADDRESS
                    $patch: delete
                ports:
                  - containerPort: 8089
                    $patch: delete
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
  - patch: |
      apiVersion: v1
      kind: ConfigMap
      metadata:
        name: coordsvc
      data:
        COORDSVC_CONSUL_CHECK_LISTEN: null
  # The database, or its pooler, takes the place of Consul: in any namespace, or outside the cluster.
  - target:
      kind: NetworkPolicy
      name: coordsvc
    patch: |
      - {op: test, path: /spec/ingress/1/ports/0/port, value: check}
      - {op: remove, path: /spec/ingress/1}
      - {op: test, path: /spec/egress/2/ports/0/port, value: 8500}
      - op: replace
        path: /spec/egress/2
        value:
          to:
            - namespaceSelector: {}
            - ipBlock: {cidr: 0.0.0.0/0, except: [169.254.0.0/16]}
            - ipBlock: {cidr: "::/0", except: ["fe80::/10"]}
          ports:
            - port: 5432
            - port: 6432
