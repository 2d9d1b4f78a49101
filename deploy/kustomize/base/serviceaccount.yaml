apiVersion: v1
kind: ServiceAccount
metadata:
  name: coordsvc
automountServiceAccountToken: false
