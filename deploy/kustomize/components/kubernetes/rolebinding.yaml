apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: coordsvc
  labels:
    app.kubernetes.io/name: coordsvc
    app.kubernetes.io/instance: coordsvc
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: coordsvc
subjects:
  - kind: ServiceAccount
    name: coordsvc
