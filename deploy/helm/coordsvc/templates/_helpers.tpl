{{- define "coordsvc.fullname" -}}
{{- if .Values.fullnameOverride -}}
{{- .Values.fullnameOverride | trunc 50 | trimSuffix "-" -}}
{{- else -}}
{{- include "coordsvc.defaultName" . -}}
{{- end -}}
{{- end -}}

{{- define "coordsvc.defaultName" -}}
{{- if contains .Chart.Name .Release.Name -}}
{{- .Release.Name | trunc 50 | trimSuffix "-" -}}
{{- else -}}
{{- printf "%s-%s" .Release.Name .Chart.Name | trunc 50 | trimSuffix "-" -}}
{{- end -}}
{{- end -}}

{{- define "coordsvc.selectorLabels" -}}
app.kubernetes.io/name: {{ .Chart.Name }}
app.kubernetes.io/instance: {{ quote .Release.Name }}
{{- end -}}

{{- define "coordsvc.labels" -}}
{{ include "coordsvc.selectorLabels" . }}
app.kubernetes.io/version: {{ include "coordsvc.tag" . | splitList "@" | first | include "coordsvc.labelValue" }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | include "coordsvc.labelValue" }}
{{- end -}}

{{- /* Any text as a label's value. Flux, for one, adds "+revision" to the chart's version. */ -}}
{{- define "coordsvc.labelValue" -}}
{{- regexReplaceAll "[^A-Za-z0-9_.-]" . "_" | trunc 63 | trimAll "-_." | quote -}}
{{- end -}}

{{- define "coordsvc.tag" -}}
{{- $tag := .Values.image.tag | default .Chart.AppVersion -}}
{{- if not (has (kindOf $tag) (list "string" "int64")) -}}
{{- fail (printf "image.tag: put it in quotes. YAML has read it as %v" $tag) -}}
{{- end -}}
{{- $tag -}}
{{- end -}}

{{- /* `helm upgrade --reuse-values` ignores new defaults. So a newer value may be absent, with its whole section. */ -}}

{{- define "coordsvc.store" -}}
{{- /* No default is safe, because an upgrade that omits its values would start on an empty store. */ -}}
{{- required "store: set it to embedded, kubernetes, postgres, consul or url. For an upgrade, repeat your values or add --reuse-values; an installation that never had a store uses postgres if postgres.existingSecret is set, and otherwise consul, and needs clusterName=kubernetes unless you have named its cluster" .Values.store -}}
{{- end -}}

{{- define "coordsvc.replicas" -}}
{{- ternary 1 .Values.replicas (eq (include "coordsvc.store" .) "embedded") -}}
{{- end -}}

{{- /* The Secret with PostgreSQL's URL, or nothing. */ -}}
{{- define "coordsvc.postgres" -}}
{{- if eq (include "coordsvc.store" .) "postgres" -}}
{{- (.Values.postgres).existingSecret | default "coordsvc-postgres" -}}
{{- end -}}
{{- end -}}

{{- /* The Secret with --store-url, or nothing. */ -}}
{{- define "coordsvc.storeURL" -}}
{{- if eq (include "coordsvc.store" .) "url" -}}
{{- (.Values.storeURL).existingSecret | default "coordsvc-store" -}}
{{- end -}}
{{- end -}}

{{- /* "kubernetes" is the setting's default in values.yaml, so it counts as not chosen. */ -}}
{{- define "coordsvc.cluster" -}}
{{- $setting := get .Values.settings "COORDSVC_CLUSTER" | toString -}}
{{- if .Values.clusterName -}}
{{- .Values.clusterName -}}
{{- else if eq $setting "kubernetes" -}}
{{- printf "%s.%s" .Release.Namespace .Release.Name -}}
{{- /* One release can have the chart twice, under two aliases. */ -}}
{{- if ne .Chart.Name "coordsvc" }}.{{ .Chart.Name }}{{ end -}}
{{- else -}}
{{- $setting -}}
{{- end -}}
{{- end -}}

{{- /* "true" if the chart creates the token file, or nothing. */ -}}
{{- define "coordsvc.createsToken" -}}
{{- $auth := .Values.auth -}}
{{- if not $auth.insecureNoAuth -}}
{{- if not $auth.existingSecret -}}
true
{{- else if and (eq $auth.existingSecret "coordsvc-auth") (not (lookup "v1" "Secret" .Release.Namespace "coordsvc-auth")) -}}
true
{{- end -}}
{{- end -}}
{{- end -}}

{{- /* "true" if the first replica adds the admin's token to the chart's Secret, or nothing. An earlier chart has
rendered its token. That one stays in the manifests, because Helm deletes what an upgrade leaves out. */ -}}
{{- define "coordsvc.replicaAddsToken" -}}
{{- if include "coordsvc.createsToken" . -}}
{{- $data := include "coordsvc.authSecret" . | lookup "v1" "Secret" .Release.Namespace | dig "data" dict -}}
{{- if not (and (get $data "token") (get (get $data "tokens.yaml" | b64dec | fromYaml) "tokens")) -}}
true
{{- end -}}
{{- end -}}
{{- end -}}

{{- /* "true" if the policy has egress rules, or nothing. A template cannot ask whether a value was set, and
--reuse-values repeats the defaults. So it knows those by their digests. */ -}}
{{- define "coordsvc.restrictsEgress" -}}
{{- $policy := .Values.networkPolicy -}}
{{- $restricts := or $policy.restrictEgress $policy.extraEgress -}}
{{- $anywhere := "da47ab5bfdb3" -}}
{{- $defaults := dict "dnsTo" "9540dce3f4b8" "consulTo" "7d3f5eb72c3a" "rabbitmqTo" "8a0005f402f4" "postgresTo" $anywhere "apiServerTo" $anywhere "webhooksTo" $anywhere -}}
{{- range $name, $digest := $defaults -}}
{{- with get $policy $name -}}
{{- $restricts = or $restricts (toJson . | sha256sum | hasPrefix $digest | not) -}}
{{- end -}}
{{- end -}}
{{- if $restricts }}true{{ end -}}
{{- end -}}

{{- /* The Ingress' first host as a URL, or nothing. Without ingress.tls, a balancer may still add TLS. That is harmless
for a link, but not for single sign-on. */ -}}
{{- define "coordsvc.ingressURL" -}}
{{- $ingress := .Values.ingress | default dict -}}
{{- if and $ingress.enabled $ingress.hosts (or $ingress.tls (not (list .Values.settings .Values.extraEnv | toJson | contains "COORDSVC_OIDC_ISSUER"))) -}}
{{- $host := (first $ingress.hosts).host -}}
{{- if and $host (not (contains "*" $host)) -}}
{{- ternary "http" "https" (empty $ingress.tls) }}://{{ $host }}{{ get .Values.settings "COORDSVC_BASE_PATH" | print "/" | clean -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{- /* The Secret with the token file, or nothing. */ -}}
{{- define "coordsvc.authSecret" -}}
{{- if include "coordsvc.createsToken" . -}}
{{- include "coordsvc.fullname" . }}-token
{{- else if not .Values.auth.insecureNoAuth -}}
{{- .Values.auth.existingSecret -}}
{{- end -}}
{{- end -}}

{{- /* The settings that other parts of the chart depend on, and those that the values name. */ -}}
{{- define "coordsvc.settings" -}}
{{- $fixed := dict "COORDSVC_LISTEN" "0.0.0.0:8080" -}}
{{- if eq (include "coordsvc.store" .) "consul" -}}
{{- $_ := set $fixed "COORDSVC_CONSUL_CHECK_LISTEN" "0.0.0.0:8089" -}}
{{- end -}}
{{- range $name, $_ := .Values.settings -}}
{{- if or (hasKey $fixed $name) (has $name (list "COORDSVC_IDENTITY" "COORDSVC_ADVERTISE_URL" "COORDSVC_REPLICA_URL" "COORDSVC_CONSUL_ADDR" "COORDSVC_CONSUL_CHECK_ADDRESS" "COORDSVC_BUS_URL" "COORDSVC_POSTGRES_URL" "COORDSVC_POSTGRES_URL_FILE" "COORDSVC_CONSUL_TOKEN_FILE" "COORDSVC_AUTH_FILE" "COORDSVC_INSECURE_NO_AUTH" "COORDSVC_KUBERNETES_NAMESPACE" "COORDSVC_KUBERNETES_URL")) -}}
{{- fail (printf "settings.%s: the chart sets it by itself, or by another value" $name) -}}
{{- end -}}
{{- end -}}
{{- with include "coordsvc.cluster" . -}}
{{- $_ := set $fixed "COORDSVC_CLUSTER" . -}}
{{- end -}}
{{- /* A variable would override the configuration file. */ -}}
{{- if not (or (hasKey .Values.settings "COORDSVC_DASHBOARD_URL") (list .Values.settings .Values.extraEnv | toJson | contains "COORDSVC_CONFIG")) -}}
{{- with include "coordsvc.ingressURL" . -}}
{{- $_ := set $fixed "COORDSVC_DASHBOARD_URL" . -}}
{{- end -}}
{{- end -}}
{{- range $name, $value := merge (dict) $fixed .Values.settings }}
{{- /* Numbers come as fractions, and 5000000 would be written 5e+06. */ -}}
{{- if and (kindIs "float64" $value) (eq $value (floor $value)) }}
{{ $name }}: {{ $value | int64 | quote }}
{{- else }}
{{ $name }}: {{ $value | quote }}
{{- end -}}
{{- end -}}
{{- end -}}
