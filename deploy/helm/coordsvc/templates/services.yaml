# For workers and people: any replica that is ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "coordsvc.fullname" . }}
  namespace: {{ quote .Release.Namespace }}
  labels:
    {{- include "coordsvc.labels" . | nindent 4 }}
    app.kubernetes.io/component: api
  {{- with (.Values.service).annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  {{- if ne ((.Values.service).type | default "ClusterIP") "ClusterIP" }}
  type: {{ .Values.service.type }}
  {{- end }}
  selector:
    {{- include "coordsvc.selectorLabels" . | nindent 4 }}
  ports:
    - name: http
      port: 8080
      targetPort: http
---
# Each replica by its name, such as coordsvc-0.coordsvc-replicas.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "coordsvc.fullname" . }}-replicas
  namespace: {{ quote .Release.Namespace }}
  labels:
    {{- include "coordsvc.labels" . | nindent 4 }}
    app.kubernetes.io/component: replicas
spec:
  clusterIP: None
  selector:
    {{- include "coordsvc.selectorLabels" . | nindent 4 }}
  ports:
    - name: http
      port: 8080
      targetPort: http
