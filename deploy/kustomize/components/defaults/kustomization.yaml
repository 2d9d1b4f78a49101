# What the chart does if `store` is set: the cluster's name has the namespace, the bus's Secret is optional, and the
# replicas may call the API server. On an existing installation, the new name would hide the data.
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
            automountServiceAccountToken: true
            containers:
              - name: coordsvc
                env:
                  - name: COORDSVC_KUBERNETES_URL
                    value: https://$(KUBERNETES_SERVICE_HOST):$(KUBERNETES_SERVICE_PORT)
                  - name: COORDSVC_BUS_URL
                    valueFrom:
                      secretKeyRef:
                        optional: true
  # It must follow POD_NAMESPACE.
  - target:
      kind: StatefulSet
      name: coordsvc
    patch: |
      - op: add
        path: /spec/template/spec/containers/0/env/-
        value: {name: COORDSVC_CLUSTER, value: $(POD_NAMESPACE).coordsvc}
  - patch: |
      apiVersion: v1
      kind: ConfigMap
      metadata:
        name: coordsvc
      data:
        COORDSVC_CLUSTER: null
  # The policy sees the API server's real address, not that of its Service.
  - target:
      kind: NetworkPolicy
      name: coordsvc
    patch: |
      - op: add
        path: /spec/egress/-
        value:
          to:
            - namespaceSelector: {}
            - ipBlock: {cidr: 0.0.0.0/0, except: [169.254.0.0/16]}
            - ipBlock: {cidr: "::/0", except: ["fe80::/10"]}
          ports:
            - port: 443
            - port: 6443
