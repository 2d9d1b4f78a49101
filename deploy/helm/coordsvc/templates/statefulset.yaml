{{- $name := include "coordsvc.fullname" . }}
{{- $auth := .Values.auth }}
{{- $authSecret := include "coordsvc.authSecret" . }}
{{- $store := include "coordsvc.store" . }}
{{- $postgres := include "coordsvc.postgres" . }}
{{- $bus := (.Values.bus).existingSecret }}
{{- $urls := dict "postgres" $postgres "store" (include "coordsvc.storeURL" .) "bus" $bus }}
{{- $addsToken := include "coordsvc.replicaAddsToken" . }}
{{- $scheme := ternary "http" "https" (empty .Values.tls.existingSecret) }}
{{- include "coordsvc.checks" . }}
# A replica's identity has to be stable and unique. A StatefulSet gives a pod the same name again, and never runs two of
# one name.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  namespace: {{ quote .Release.Namespace }}
  labels:
    {{- include "coordsvc.labels" . | nindent 4 }}
spec:
  replicas: {{ include "coordsvc.replicas" . }}
  serviceName: {{ $name }}-replicas
  podManagementPolicy: Parallel
  minReadySeconds: 5
  revisionHistoryLimit: 5
  updateStrategy:
    type: RollingUpdate
  selector:
    matchLabels:
      {{- include "coordsvc.selectorLabels" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "coordsvc.selectorLabels" . | nindent 8 }}
        {{- with .Values.podLabels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      annotations:
        # A change of the settings rolls the replicas.
        checksum/settings: {{ include "coordsvc.settings" . | sha256sum }}
        {{- with $auth.serviceAccounts }}
        checksum/accounts: {{ toJson . | sha256sum }}
        {{- end }}
        {{- with .Values.podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      serviceAccountName: {{ $name }}
      automountServiceAccountToken: true
      # The links to a Service called coordsvc would be variables that begin with COORDSVC_.
      enableServiceLinks: false
      terminationGracePeriodSeconds: {{ .Values.terminationGracePeriodSeconds }}
      {{- with .Values.imagePullSecrets }}
      imagePullSecrets:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ . }}
      {{- end }}
      {{- with .Values.nodeSelector }}
      nodeSelector:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.tolerations }}
      tolerations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.affinity }}
      affinity:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      securityContext:
        {{- /* --reuse-values ignores these defaults of values.yaml. */}}
        {{- $restricted := dict "runAsNonRoot" true "seccompProfile" (dict "type" "RuntimeDefault") }}
        {{- $user := dict "runAsUser" 65532 "runAsGroup" 65532 "fsGroup" 65532 }}
        {{- dig "podSecurityContext" $user .Values.AsMap | mergeOverwrite $restricted | toYaml | nindent 8 }}
      topologySpreadConstraints:
        {{- range list "kubernetes.io/hostname" "topology.kubernetes.io/zone" }}
        - maxSkew: 1
          topologyKey: {{ . }}
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              {{- include "coordsvc.selectorLabels" $ | nindent 14 }}
        {{- end }}
      {{- with .Values.sidecars }}
      # As native sidecars, they start before the replica, and outlast its handover.
      initContainers:
        {{- range . }}
        - {{- merge (dict "restartPolicy" "Always") . | toYaml | nindent 10 }}
        {{- end }}
      {{- end }}
      containers:
        - name: coordsvc
          {{- if .Values.image.digest }}
          image: {{ printf "%s@%s" .Values.image.repository .Values.image.digest | quote }}
          {{- else }}
          image: {{ printf "%s:%s" .Values.image.repository (include "coordsvc.tag" .) | quote }}
          {{- end }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args: [serve]
          envFrom:
            - configMapRef:
                name: {{ $name }}
          env:
            - name: POD_IP
              valueFrom:
                fieldRef:
                  fieldPath: status.podIP
            - name: HOST_IP
              valueFrom:
                fieldRef:
                  fieldPath: status.hostIP
            - name: POD_NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
            - name: COORDSVC_IDENTITY
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: COORDSVC_ADVERTISE_URL
              value: {{ $scheme }}://$(COORDSVC_IDENTITY).{{ $name }}-replicas.$(POD_NAMESPACE).svc:8080
            - name: COORDSVC_REPLICA_URL
              value: {{ $scheme }}://$(POD_IP):8080
            {{- if $postgres }}
            - name: COORDSVC_POSTGRES_URL_FILE
              value: /etc/coordsvc/postgres/url
            {{- else if eq $store "url" }}
            - name: COORDSVC_STORE_URL_FILE
              value: /etc/coordsvc/store/url
            {{- else if eq $store "kubernetes" }}
            - name: COORDSVC_KUBERNETES_NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
            {{- else if eq $store "consul" }}
            - name: COORDSVC_CONSUL_ADDR
              value: {{ required "consul.addr is empty: name Consul's agent, or set store" .Values.consul.addr | quote }}
            - name: COORDSVC_CONSUL_CHECK_ADDRESS
              value: $(POD_IP):8089
            {{- end }}
            - name: COORDSVC_KUBERNETES_URL
              value: https://$(KUBERNETES_SERVICE_HOST):$(KUBERNETES_SERVICE_PORT)
            {{- if $addsToken }}
            - name: COORDSVC_KUBERNETES_ADMIN_SECRET
              value: {{ .Release.Namespace }}/{{ $authSecret }}
            {{- end }}
            {{- if $bus }}
            - name: COORDSVC_BUS_URL_FILE
              value: /etc/coordsvc/bus/url
            {{- else if .Values.rabbitmq.existingSecret }}
            - name: COORDSVC_BUS_URL
              valueFrom:
                secretKeyRef:
                  name: {{ .Values.rabbitmq.existingSecret }}
                  key: amqp-url
                  {{- if eq .Values.rabbitmq.existingSecret "coordsvc-engines" }}
                  optional: true
                  {{- end }}
            {{- end }}
            {{- if $auth.insecureNoAuth }}
            - name: COORDSVC_INSECURE_NO_AUTH
              value: "true"
            {{- else }}
            - name: COORDSVC_AUTH_FILE
              value: /etc/coordsvc/auth/tokens.yaml
            {{- end }}
            {{- if .Values.tls.existingSecret }}
            - name: COORDSVC_TLS_CERT_FILE
              value: /etc/coordsvc/tls/tls.crt
            - name: COORDSVC_TLS_KEY_FILE
              value: /etc/coordsvc/tls/tls.key
            {{- end }}
            {{- if .Values.consul.tokenSecret }}
            - name: COORDSVC_CONSUL_TOKEN_FILE
              value: /etc/coordsvc/consul/token
            {{- end }}
            {{- with .Values.extraEnv }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          ports:
            - name: http
              containerPort: 8080
            {{- if eq $store "consul" }}
            - name: check
              containerPort: 8089
            {{- end }}
          # It listens as soon as it has read its settings, and answers this also while the store is unavailable.
          startupProbe:
            httpGet:
              path: /livez
              port: http
              {{- if eq $scheme "https" }}
              scheme: HTTPS
              {{- end }}
            periodSeconds: 1
            timeoutSeconds: 3
            failureThreshold: 60
          livenessProbe:
            httpGet:
              path: /livez
              port: http
              {{- if eq $scheme "https" }}
              scheme: HTTPS
              {{- end }}
            periodSeconds: 10
            timeoutSeconds: 3
            failureThreshold: 3
          readinessProbe:
            httpGet:
              path: /readyz
              port: http
              {{- if eq $scheme "https" }}
              scheme: HTTPS
              {{- end }}
            periodSeconds: 2
            timeoutSeconds: 3
            failureThreshold: 2
          {{- /* A single replica has no other to which the nodes could route meanwhile. */}}
          {{- if ne $store "embedded" }}
          lifecycle:
            preStop:
              sleep:
                seconds: {{ .Values.preStopSleepSeconds }}
          {{- end }}
          resources:
            {{- toYaml .Values.resources | nindent 12 }}
          securityContext:
            {{- $restricted = dict "allowPrivilegeEscalation" false "readOnlyRootFilesystem" true "capabilities" (dict "drop" (list "ALL")) }}
            {{- .Values.securityContext | default dict | mergeOverwrite $restricted | toYaml | nindent 12 }}
          {{- $secrets := or $authSecret (values $urls | compact) .Values.consul.tokenSecret .Values.tls.existingSecret }}
          {{- if or $secrets .Values.extraVolumeMounts (eq $store "embedded") }}
          volumeMounts:
            {{- if eq $store "embedded" }}
            - name: data
              mountPath: /data
            {{- end }}
            {{- range $volume, $secret := $urls }}
            {{- if $secret }}
            - name: {{ $volume }}
              mountPath: /etc/coordsvc/{{ $volume }}
              readOnly: true
            {{- end }}
            {{- end }}
            {{- if $authSecret }}
            # The directory and not the file (subPath), or a changed Secret would not show.
            - name: auth
              mountPath: /etc/coordsvc/auth
              readOnly: true
            {{- end }}
            {{- if .Values.tls.existingSecret }}
            - name: tls
              mountPath: /etc/coordsvc/tls
              readOnly: true
            {{- end }}
            {{- if .Values.consul.tokenSecret }}
            - name: consul
              mountPath: /etc/coordsvc/consul
              readOnly: true
            {{- end }}
            {{- with .Values.extraVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          {{- end }}
      {{- if or $secrets .Values.extraVolumes }}
      volumes:
        {{- range $volume, $secret := $urls }}
        {{- with $secret }}
        - name: {{ $volume }}
          secret:
            secretName: {{ . }}
            defaultMode: 0440
            items:
              - key: url
                path: url
        {{- end }}
        {{- end }}
        {{- if $authSecret }}
        - name: auth
          secret:
            secretName: {{ $authSecret }}
            defaultMode: 0440
            {{- if not $addsToken }}
            items:
              - key: tokens.yaml
                path: tokens.yaml
            {{- end }}
        {{- end }}
        {{- with .Values.tls.existingSecret }}
        - name: tls
          secret:
            secretName: {{ . }}
            defaultMode: 0440
            items:
              - key: tls.crt
                path: tls.crt
              - key: tls.key
                path: tls.key
        {{- end }}
        {{- with .Values.consul.tokenSecret }}
        - name: consul
          secret:
            secretName: {{ . }}
            defaultMode: 0440
            items:
              - key: token
                path: token
        {{- end }}
        {{- with .Values.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- end }}
  {{- if eq $store "embedded" }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with (.Values.persistence).storageClass }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests:
            storage: {{ (.Values.persistence).size | default "1Gi" }}
  {{- end }}
