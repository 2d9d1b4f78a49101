apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "coordsvc.fullname" . }}
  namespace: {{ quote .Release.Namespace }}
  labels:
    {{- include "coordsvc.labels" . | nindent 4 }}
  {{- with .Values.store }}
  annotations:
    # The next upgrade checks it.
    coordsvc-store: {{ . }}
  {{- end }}
data:
  {{- include "coordsvc.settings" . | nindent 2 }}
