{{- /* Refuses values that contradict each other, and an upgrade that would hide data. */ -}}
{{- define "coordsvc.checks" -}}
{{- $auth := .Values.auth -}}
{{- $store := include "coordsvc.store" . -}}

{{- if and $auth.insecureNoAuth $auth.existingSecret (ne $auth.existingSecret "coordsvc-auth") -}}
{{- fail "auth.insecureNoAuth contradicts auth.existingSecret: set one of them" -}}
{{- end -}}
{{- if and $auth.serviceAccounts (not (include "coordsvc.createsToken" .)) -}}
{{- fail "auth.serviceAccounts is only for the token file that the chart creates. Copy the entries to service_accounts in your own file, and set auth.serviceAccounts=null" -}}
{{- end -}}
{{- $accounts := list -}}
{{- range $auth.serviceAccounts -}}
{{- $account := print .namespace "/" .name -}}
{{- if has $account $accounts -}}
{{- fail (printf "auth.serviceAccounts has %s twice: keep one" $account) -}}
{{- end -}}
{{- $accounts = append $accounts $account -}}
{{- end -}}

{{- if le (int .Values.terminationGracePeriodSeconds) (add .Values.preStopSleepSeconds 10) -}}
{{- fail (printf "terminationGracePeriodSeconds: %v leaves no time to stop: more than preStopSleepSeconds (%v) and 10 are needed" .Values.terminationGracePeriodSeconds .Values.preStopSleepSeconds) -}}
{{- end -}}

{{- /* 3 is the default. */ -}}
{{- if and (eq $store "embedded") (not (has (int .Values.replicas) (list 1 3))) -}}
{{- fail "replicas: the embedded store has one replica. For several, set store to kubernetes, postgres, consul or url" -}}
{{- end -}}
{{- if and (ne $store "postgres") (.Values.postgres).existingSecret -}}
{{- fail (printf "postgres.existingSecret contradicts store=%s: set one of them" $store) -}}
{{- end -}}

{{- if and (ne $store "url") (.Values.storeURL).existingSecret -}}
{{- fail "storeURL.existingSecret needs store=url" -}}
{{- end -}}

{{- $cluster := include "coordsvc.cluster" . -}}
{{- $setting := get .Values.settings "COORDSVC_CLUSTER" | toString -}}
{{- if not (has $setting (list "" "kubernetes" $cluster)) -}}
{{- fail (printf "clusterName contradicts settings.COORDSVC_CLUSTER=%s: set one of them" $setting) -}}
{{- end -}}
{{- if and (eq $store "kubernetes") (not (regexMatch "^[a-z0-9]([-a-z0-9.]{0,198}[a-z0-9])?$" (default "coordsvc" $cluster))) -}}
{{- fail (printf "clusterName: %q cannot be a part of a Secret's name; use lower-case letters, digits, - and ." $cluster) -}}
{{- end -}}

{{- $installed := lookup "v1" "ConfigMap" .Release.Namespace (include "coordsvc.fullname" .) -}}
{{- if and (not $installed) .Release.IsUpgrade -}}
{{- $installed = lookup "v1" "ConfigMap" .Release.Namespace (include "coordsvc.defaultName" .) -}}
{{- end -}}
{{- $was := dig "data" "COORDSVC_CLUSTER" "" $installed -}}
{{- if and (ne $store "embedded") (not .Values.clusterName) $was (ne $was $cluster) -}}
{{- fail (printf "this upgrade would rename the cluster from %q to %q, which hides its data. To keep the data, set clusterName=%s" $was $cluster $was) -}}
{{- end -}}
{{- end -}}
