{{- define "coordsvc.fullname" -}}
{{- if contains .Chart.Name .Release.Name -}}
{{- .Release.Name | trunc 50 | trimSuffix "-" -}}
{{- else -}}
{{- printf "%s-%s" .Release.Name .Chart.Name | trunc 50 | trimSuffix "-" -}}
{{- end -}}
{{- end -}}

{{- define "coordsvc.selectorLabels" -}}
app.kubernetes.io/name: {{ .Chart.Name }}
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end -}}

{{- define "coordsvc.labels" -}}
{{ include "coordsvc.selectorLabels" . }}
app.kubernetes.io/version: {{ .Values.image.tag | default .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version }}
{{- end -}}

{{- /* The Secret with PostgreSQL's URL, or nothing. `helm upgrade --reuse-values` may lack the whole key. */ -}}
{{- define "coordsvc.postgres" -}}
{{- (.Values.postgres).existingSecret | default "" -}}
{{- end -}}

{{- /* The settings that other parts of the chart depend on, and those that the values name. */ -}}
{{- define "coordsvc.settings" -}}
{{- $fixed := dict "COORDSVC_LISTEN" "0.0.0.0:8080" -}}
{{- if not (include "coordsvc.postgres" .) -}}
{{- $_ := set $fixed "COORDSVC_CONSUL_CHECK_LISTEN" "0.0.0.0:8089" -}}
{{- end -}}
{{- range $name, $_ := .Values.settings -}}
{{- if or (hasKey $fixed $name) (has $name (list "COORDSVC_IDENTITY" "COORDSVC_ADVERTISE_URL" "COORDSVC_REPLICA_URL" "COORDSVC_CONSUL_ADDR" "COORDSVC_CONSUL_CHECK_ADDRESS" "COORDSVC_AMQP_URL" "COORDSVC_POSTGRES_URL" "COORDSVC_POSTGRES_URL_FILE" "COORDSVC_CONSUL_TOKEN_FILE" "COORDSVC_AUTH_FILE" "COORDSVC_INSECURE_NO_AUTH")) -}}
{{- fail (printf "settings.%s: the chart sets it by itself, or by another value" $name) -}}
{{- end -}}
{{- end -}}
{{- range $name, $value := merge (dict) .Values.settings $fixed }}
{{- /* Numbers come as fractions, and 5000000 would be written 5e+06. */ -}}
{{- if and (kindIs "float64" $value) (eq $value (floor $value)) }}
{{ $name }}: {{ $value | int64 | quote }}
{{- else }}
{{ $name }}: {{ $value | quote }}
{{- end -}}
{{- end -}}
{{- end -}}
