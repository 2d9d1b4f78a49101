# The Secrets' names are not known ahead, so the Role covers all in the namespace.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: coordsvc
  labels:
    app.kubernetes.io/name: coordsvc
    app.kubernetes.io/instance: coordsvc
rules:
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [get, watch, create, update]
  - apiGroups: [""]
    resources: [secrets]
    verbs: [get, create, update, deletecollection]
