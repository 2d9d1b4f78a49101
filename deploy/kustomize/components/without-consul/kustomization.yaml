# Removes Consul from the base. The components of the other stores include it.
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
                  - name: COORDSVC_CONSUL_ADDR
                    $patch: delete
                  - name: COORDSVC_CONSUL_CHECK_ADDRESS
                    $patch: delete
                ports:
                  - containerPort: 8089
                    $patch: delete
  - patch: |
      apiVersion: v1
      kind: ConfigMap
      metadata:
        name: coordsvc
      data:
        COORDSVC_CONSUL_CHECK_LISTEN: null
  - target:
      kind: NetworkPolicy
      name: coordsvc
    patch: |
      - {op: test, path: /spec/ingress/1/ports/0/port, value: check}
      - {op: remove, path: /spec/ingress/1}
      - {op: test, path: /spec/egress/2/ports/0/port, value: 8500}
      - {op: remove, path: /spec/egress/2}
