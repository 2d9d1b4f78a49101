{{- with .Values.networkPolicy }}
{{- if .enabled }}
# Probes come from the node's kubelet, which every policy lets through.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "coordsvc.fullname" $ }}
  namespace: {{ quote $.Release.Namespace }}
  labels:
    {{- include "coordsvc.labels" $ | nindent 4 }}
spec:
  podSelector:
    matchLabels:
      {{- include "coordsvc.selectorLabels" $ | nindent 6 }}
  policyTypes: [Ingress{{ if include "coordsvc.restrictsEgress" $ }}, Egress{{ end }}]
  ingress:
    - from:
        {{- toYaml .apiFrom | nindent 8 }}
        - podSelector:
            matchLabels:
              {{- include "coordsvc.selectorLabels" $ | nindent 14 }}
      ports:
        - port: http
    {{- if eq (include "coordsvc.store" $) "consul" }}
    - from:
        {{- toYaml .checkFrom | nindent 8 }}
      ports:
        - port: check
    {{- end }}
  {{- if include "coordsvc.restrictsEgress" $ }}
  egress:
    - to:
        - podSelector:
            matchLabels:
              {{- include "coordsvc.selectorLabels" $ | nindent 14 }}
      ports:
        - port: http
    - to:
        {{- toYaml .dnsTo | nindent 8 }}
      ports:
        - port: 53
          protocol: UDP
        - port: 53
          protocol: TCP
    {{- if include "coordsvc.postgres" $ }}
    - to:
        {{- toYaml (required "networkPolicy.postgresTo is empty: say where PostgreSQL is" .postgresTo) | nindent 8 }}
      ports:
        - port: 5432
        - port: 6432
    {{- else if eq (include "coordsvc.store" $) "consul" }}
    - to:
        {{- toYaml .consulTo | nindent 8 }}
      ports:
        - port: 8500
        - port: 8501
    {{- end }}
    - to:
        {{- toYaml .rabbitmqTo | nindent 8 }}
      ports:
        - port: 5672
        - port: 5671
    - to:
        {{- toYaml .webhooksTo | nindent 8 }}
      ports:
        - port: 443
        - port: 80
        - port: 8443
        - port: 8080
    - to:
        {{- toYaml (.apiServerTo | default .webhooksTo) | nindent 8 }}
      ports:
        - port: 443
        - port: 6443
    {{- with .extraEgress }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  {{- end }}
{{- end }}
{{- end }}
