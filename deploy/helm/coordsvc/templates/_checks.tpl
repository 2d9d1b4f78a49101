{{- /* Refuses values that contradict each other, and an upgrade that would hide data. */ -}}
{{- define "coordsvc.checks" -}}
{{- $auth := .Values.auth -}}
{{- $store := include "coordsvc.store" . -}}

{{- if and (not .Values.store) (eq (empty $auth.existingSecret) (not $auth.insecureNoAuth)) -}}
{{- fail "auth: set exactly one of auth.existingSecret (a Secret with the key tokens.yaml) and auth.insecureNoAuth" -}}
{{- end -}}
{{- if and $auth.insecureNoAuth $auth.existingSecret (ne $auth.existingSecret "coordsvc-auth") -}}
{{- fail "auth.insecureNoAuth contradicts auth.existingSecret: set one of them" -}}
{{- end -}}
{{- if and $auth.serviceAccounts (not (include "coordsvc.createsToken" .)) -}}
{{- fail "auth.serviceAccounts needs the chart's own token file: set store and auth.existingSecret=\"\", or list them under service_accounts in your own file" -}}
{{- end -}}

{{- if le (int .Values.terminationGracePeriodSeconds) (add .Values.preStopSleepSeconds 10) -}}
{{- fail (printf "terminationGracePeriodSeconds: %v leaves no time to stop: more than preStopSleepSeconds (%v) and 10 are needed" .Values.terminationGracePeriodSeconds .Values.preStopSleepSeconds) -}}
{{- end -}}

{{- /* 3 is the default. */ -}}
{{- if and (eq $store "embedded") (not (has (int .Values.replicas) (list 1 3))) -}}
{{- fail "replicas: the embedded store has one replica. For several, set store to kubernetes, postgres or consul" -}}
{{- end -}}
{{- if and (ne $store "postgres") (.Values.postgres).existingSecret -}}
{{- fail (printf "postgres.existingSecret contradicts store=%s: set one of them" $store) -}}
{{- end -}}

{{- if and .Values.store (ne $store "embedded") (not .Values.clusterName) -}}
{{- $installed := lookup "v1" "ConfigMap" .Release.Namespace (include "coordsvc.fullname" .) -}}
{{- $was := dig "data" "COORDSVC_CLUSTER" "" $installed -}}
{{- $is := include "coordsvc.cluster" . -}}
{{- if and $was (ne $was $is) -}}
{{- fail (printf "this upgrade would rename the cluster from %q to %q, which hides its data. To keep the data, set clusterName=%s" $was $is $was) -}}
{{- end -}}
{{- end -}}
{{- end -}}
