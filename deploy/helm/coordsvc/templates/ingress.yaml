{{- if (.Values.ingress).enabled }}
{{- $name := include "coordsvc.fullname" . }}
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: {{ $name }}
  namespace: {{ quote .Release.Namespace }}
  labels:
    {{- include "coordsvc.labels" . | nindent 4 }}
  {{- with .Values.ingress.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  {{- with .Values.ingress.className }}
  ingressClassName: {{ quote . }}
  {{- end }}
  {{- with .Values.ingress.tls }}
  tls:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  rules:
    {{- range .Values.ingress.hosts }}
    - host: {{ quote .host }}
      http:
        paths:
          {{- range get . "paths" | default (list dict) }}
          - path: {{ get . "path" | default "/" | quote }}
            pathType: {{ get . "pathType" | default "Prefix" | quote }}
            backend:
              service:
                name: {{ $name }}
                port:
                  name: http
          {{- end }}
    {{- else }}
    {{- fail "ingress.hosts is empty: name a host, as in ingress.hosts[0].host=coordsvc.example.com" }}
    {{- end }}
{{- end }}
