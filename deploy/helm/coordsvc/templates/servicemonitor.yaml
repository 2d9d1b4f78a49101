{{- if .Values.serviceMonitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "coordsvc.fullname" . }}
  namespace: {{ quote .Release.Namespace }}
  labels:
    {{- include "coordsvc.labels" . | nindent 4 }}
    {{- with .Values.serviceMonitor.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  # One of the two Services, or every replica would be counted twice.
  selector:
    matchLabels:
      {{- include "coordsvc.selectorLabels" . | nindent 6 }}
      app.kubernetes.io/component: replicas
  endpoints:
    - port: http
      path: /metrics
      {{- if .Values.tls.existingSecret }}
      scheme: https
      tlsConfig:
        ca:
          secret:
            name: {{ .Values.tls.existingSecret }}
            key: ca.crt
        serverName: {{ required "tls.serverName is empty: name what the certificate names, so that Prometheus can check it" .Values.tls.serverName }}
      {{- end }}
      interval: {{ .Values.serviceMonitor.interval }}
      {{- if not .Values.auth.insecureNoAuth }}
      authorization:
        credentials:
          name: {{ .Values.serviceMonitor.tokenSecret }}
          key: token
      {{- end }}
{{- end }}
