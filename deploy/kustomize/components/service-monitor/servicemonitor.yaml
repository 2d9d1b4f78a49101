apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: coordsvc
  labels:
    app.kubernetes.io/name: coordsvc
    app.kubernetes.io/instance: coordsvc
spec:
  # One of the two Services, or every replica would be counted twice.
  selector:
    matchLabels:
      app.kubernetes.io/name: coordsvc
      app.kubernetes.io/instance: coordsvc
      app.kubernetes.io/component: replicas
  endpoints:
    - port: http
      path: /metrics
      interval: 15s
      # A viewer's token. Without authentication, remove this.
      authorization:
        credentials:
          name: coordsvc-metrics
          key: token
