apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "coordsvc.fullname" . }}
  namespace: {{ quote .Release.Namespace }}
  labels:
    {{- include "coordsvc.labels" . | nindent 4 }}
  annotations:
    coordsvc-store: {{ include "coordsvc.store" . }}
data:
  {{- include "coordsvc.settings" . | nindent 2 }}
