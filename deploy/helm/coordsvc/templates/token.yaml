{{- if include "coordsvc.createsToken" . }}
{{- $name := include "coordsvc.authSecret" . }}
{{- /* An upgrade keeps the token. `helm template` sees no cluster, and makes a new one each time. */}}
{{- $token := lookup "v1" "Secret" .Release.Namespace $name | dig "data" "token" "" | b64dec }}
{{- if not $token }}
{{- $token = printf "coordsvc_%s_%s" (randBytes 32 | sha256sum | trunc 8) (randBytes 32 | sha256sum | trunc 52) }}
{{- end }}
{{- $admin := dict "id" (substr 9 17 $token) "name" "admin" "scope" "admin" "hash" (printf "sha256:%s" (sha256sum $token)) }}
{{- $_ := lookup "v1" "Secret" .Release.Namespace $name | dig "metadata" "creationTimestamp" (dateInZone "2006-01-02T15:04:05Z" now "UTC") | set $admin "created_at" }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  namespace: {{ quote .Release.Namespace }}
  labels:
    {{- include "coordsvc.labels" . | nindent 4 }}
data:
  token: {{ b64enc $token }}
  tokens.yaml: {{ dict "tokens" (list $admin) "service_accounts" .Values.auth.serviceAccounts | toYaml | b64enc }}
{{- end }}
