{{- $name := include "coordsvc.fullname" . }}
{{- $auth := .Values.auth }}
{{- $postgres := include "coordsvc.postgres" . }}
{{- $scheme := ternary "http" "https" (empty .Values.tls.existingSecret) }}
{{- if eq (empty $auth.existingSecret) (not $auth.insecureNoAuth) }}
{{- fail "auth: set exactly one of auth.existingSecret (a Secret with the key tokens.yaml) and auth.insecureNoAuth" }}
{{- end }}
{{- if le (int .Values.terminationGracePeriodSeconds) (add .Values.preStopSleepSeconds 10) }}
{{- fail (printf "terminationGracePeriodSeconds: %v leaves no time to stop: more than preStopSleepSeconds (%v) and 10 are needed" .Values.terminationGracePeriodSeconds .Values.preStopSleepSeconds) }}
{{- end }}
# A StatefulSet, although nothing is stored in the pods: a replica's identity has to be stable and unique, and a StatefulSet
# is what gives a pod the same name again and never runs two of one name.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "coordsvc.labels" . | nindent 4 }}
spec:
  replicas: {{ .Values.replicas }}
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
      annotations:
        # A change of the settings rolls the replicas.
        checksum/settings: {{ include "coordsvc.settings" . | sha256sum }}
        {{- with .Values.podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      serviceAccountName: {{ $name }}
      automountServiceAccountToken: false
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
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        seccompProfile:
          type: RuntimeDefault
      topologySpreadConstraints:
        {{- range list "kubernetes.io/hostname" "topology.kubernetes.io/zone" }}
        - maxSkew: 1
          topologyKey: {{ . }}
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              {{- include "coordsvc.selectorLabels" $ | nindent 14 }}
        {{- end }}
      containers:
        - name: coordsvc
          image: {{ printf "%s:%s" .Values.image.repository (.Values.image.tag | default .Chart.AppVersion) | quote }}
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
            {{- else }}
            - name: COORDSVC_CONSUL_ADDR
              value: {{ .Values.consul.addr | quote }}
            - name: COORDSVC_CONSUL_CHECK_ADDRESS
              value: $(POD_IP):8089
            {{- end }}
            - name: COORDSVC_AMQP_URL
              valueFrom:
                secretKeyRef:
                  name: {{ .Values.rabbitmq.existingSecret }}
                  key: amqp-url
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
          ports:
            - name: http
              containerPort: 8080
            {{- if not $postgres }}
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
          lifecycle:
            preStop:
              sleep:
                seconds: {{ .Values.preStopSleepSeconds }}
          resources:
            {{- toYaml .Values.resources | nindent 12 }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          {{- if or $auth.existingSecret $postgres .Values.consul.tokenSecret .Values.tls.existingSecret }}
          volumeMounts:
            {{- if $postgres }}
            - name: postgres
              mountPath: /etc/coordsvc/postgres
              readOnly: true
            {{- end }}
            {{- if $auth.existingSecret }}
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
          {{- end }}
      {{- if or $auth.existingSecret $postgres .Values.consul.tokenSecret .Values.tls.existingSecret }}
      volumes:
        {{- with $postgres }}
        - name: postgres
          secret:
            secretName: {{ . }}
            defaultMode: 0440
            items:
              - key: url
                path: url
        {{- end }}
        {{- if $auth.existingSecret }}
        - name: auth
          secret:
            secretName: {{ $auth.existingSecret }}
            defaultMode: 0440
            items:
              - key: tokens.yaml
                path: tokens.yaml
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
      {{- end }}
