---
# Source: coordsvc/templates/networkpolicy.yaml
# Probes come from the node's kubelet, which every policy lets through.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: coordsvc
  namespace: "coordsvc"
  labels:
    app.kubernetes.io/name: coordsvc
    app.kubernetes.io/instance: "coordsvc"
    app.kubernetes.io/version: "1"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: "coordsvc-0.1.0"
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: coordsvc
      app.kubernetes.io/instance: "coordsvc"
  policyTypes: [Ingress]
  ingress:
    - from:
        - namespaceSelector: {}
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: coordsvc
              app.kubernetes.io/instance: "coordsvc"
      ports:
        - port: http

---
# Source: coordsvc/templates/poddisruptionbudget.yaml
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: coordsvc
  namespace: "coordsvc"
  labels:
    app.kubernetes.io/name: coordsvc
    app.kubernetes.io/instance: "coordsvc"
    app.kubernetes.io/version: "1"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: "coordsvc-0.1.0"
spec:
  maxUnavailable: 1
  # A replica that is not ready anyway must not hold up the draining of its node.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      app.kubernetes.io/name: coordsvc
      app.kubernetes.io/instance: "coordsvc"

---
# Source: coordsvc/templates/serviceaccount.yaml
apiVersion: v1
kind: ServiceAccount
metadata:
  name: coordsvc
  namespace: "coordsvc"
  labels:
    app.kubernetes.io/name: coordsvc
    app.kubernetes.io/instance: "coordsvc"
    app.kubernetes.io/version: "1"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: "coordsvc-0.1.0"
automountServiceAccountToken: false

---
# Source: coordsvc/templates/configmap.yaml
apiVersion: v1
kind: ConfigMap
metadata:
  name: coordsvc
  namespace: "coordsvc"
  labels:
    app.kubernetes.io/name: coordsvc
    app.kubernetes.io/instance: "coordsvc"
    app.kubernetes.io/version: "1"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: "coordsvc-0.1.0"
  annotations:
    # The next upgrade checks it.
    coordsvc-store: kubernetes
data:
  
  COORDSVC_CLUSTER: "coordsvc.coordsvc"
  COORDSVC_DASHBOARD_URL: "http://example.com/"
  COORDSVC_HEARTBEAT_TIMEOUT: "15s"
  COORDSVC_LISTEN: "0.0.0.0:8080"
  COORDSVC_LOG_FORMAT: "json"

---
# Source: coordsvc/templates/role.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: coordsvc
  namespace: "coordsvc"
  labels:
    app.kubernetes.io/name: coordsvc
    app.kubernetes.io/instance: "coordsvc"
    app.kubernetes.io/version: "1"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: "coordsvc-0.1.0"
rules:
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [get, watch, create, update]
  # The Secrets' names are not known ahead, so the Role covers all in the namespace.
  - apiGroups: [""]
    resources: [secrets]
    verbs: [get, create, update, deletecollection]
---
# Source: coordsvc/templates/role.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: coordsvc
  namespace: "coordsvc"
  labels:
    app.kubernetes.io/name: coordsvc
    app.kubernetes.io/instance: "coordsvc"
    app.kubernetes.io/version: "1"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: "coordsvc-0.1.0"
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: coordsvc
subjects:
  - kind: ServiceAccount
    name: coordsvc
    namespace: "coordsvc"

---
# Source: coordsvc/templates/services.yaml
# For workers and people: any replica that is ready.
apiVersion: v1
kind: Service
metadata:
  name: coordsvc
  namespace: "coordsvc"
  labels:
    app.kubernetes.io/name: coordsvc
    app.kubernetes.io/instance: "coordsvc"
    app.kubernetes.io/version: "1"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: "coordsvc-0.1.0"
    app.kubernetes.io/component: api
spec:
  selector:
    app.kubernetes.io/name: coordsvc
    app.kubernetes.io/instance: "coordsvc"
  ports:
    - name: http
      port: 8080
      targetPort: http
---
# Source: coordsvc/templates/services.yaml
# Each replica by its name, such as coordsvc-0.coordsvc-replicas.
apiVersion: v1
kind: Service
metadata:
  name: coordsvc-replicas
  namespace: "coordsvc"
  labels:
    app.kubernetes.io/name: coordsvc
    app.kubernetes.io/instance: "coordsvc"
    app.kubernetes.io/version: "1"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: "coordsvc-0.1.0"
    app.kubernetes.io/component: replicas
spec:
  clusterIP: None
  selector:
    app.kubernetes.io/name: coordsvc
    app.kubernetes.io/instance: "coordsvc"
  ports:
    - name: http
      port: 8080
      targetPort: http

---
# Source: coordsvc/templates/statefulset.yaml
# A replica's identity has to be stable and unique. A StatefulSet gives a pod the same name again, and never runs two of
# one name.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: coordsvc
  namespace: "coordsvc"
  labels:
    app.kubernetes.io/name: coordsvc
    app.kubernetes.io/instance: "coordsvc"
    app.kubernetes.io/version: "1"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: "coordsvc-0.1.0"
spec:
  replicas: 3
  serviceName: coordsvc-replicas
  podManagementPolicy: Parallel
  minReadySeconds: 5
  revisionHistoryLimit: 5
  updateStrategy:
    type: RollingUpdate
  selector:
    matchLabels:
      app.kubernetes.io/name: coordsvc
      app.kubernetes.io/instance: "coordsvc"
  template:
    metadata:
      labels:
        app.kubernetes.io/name: coordsvc
        app.kubernetes.io/instance: "coordsvc"
      annotations:
        # A change of the settings rolls the replicas.
        checksum/settings: 7e06001ad15f0df12894c25ca5650d8b8dc2db8db17a96d140aaa4a8c3acea52
    spec:
      serviceAccountName: coordsvc
      automountServiceAccountToken: true
      # The links to a Service called coordsvc would be variables that begin with COORDSVC_.
      enableServiceLinks: false
      terminationGracePeriodSeconds: 30
      securityContext:
        fsGroup: 65532
        runAsGroup: 65532
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: coordsvc
              app.kubernetes.io/instance: "coordsvc"
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: coordsvc
              app.kubernetes.io/instance: "coordsvc"
      containers:
        - name: coordsvc
          image: "registry.example.com/coordsvc:1"
          imagePullPolicy: IfNotPresent
          args: [serve]
          envFrom:
            - configMapRef:
                name: coordsvc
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
              value: http://$(COORDSVC_IDENTITY).coordsvc-replicas.$(POD_NAMESPACE).svc:8080
            - name: COORDSVC_REPLICA_URL
              value: http://$(POD_IP):8080
            - name: COORDSVC_KUBERNETES_NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
            - name: COORDSVC_KUBERNETES_URL
              value: https://$(KUBERNETES_SERVICE_HOST):$(KUBERNETES_SERVICE_PORT)
            - name: COORDSVC_AMQP_URL
              valueFrom:
                secretKeyRef:
                  name: coordsvc-engines
                  key: amqp-url
                  optional: true
            - name: COORDSVC_AUTH_FILE
              value: /etc/coordsvc/auth/tokens.yaml
          ports:
            - name: http
              containerPort: 8080
          # It listens as soon as it has read its settings, and answers this also while the store is unavailable.
          startupProbe:
            httpGet:
              path: /livez
              port: http
            periodSeconds: 1
            timeoutSeconds: 3
            failureThreshold: 60
          livenessProbe:
            httpGet:
              path: /livez
              port: http
            periodSeconds: 10
            timeoutSeconds: 3
            failureThreshold: 3
          readinessProbe:
            httpGet:
              path: /readyz
              port: http
            periodSeconds: 2
            timeoutSeconds: 3
            failureThreshold: 2
          lifecycle:
            preStop:
              sleep:
                seconds: 5
          resources:
            limits:
              memory: 512Mi
            requests:
              cpu: 100m
              memory: 128Mi
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
              - ALL
            readOnlyRootFilesystem: true
          volumeMounts:
            # The directory and not the file (subPath), or a changed Secret would not show.
            - name: auth
              mountPath: /etc/coordsvc/auth
              readOnly: true
      volumes:
        - name: auth
          secret:
            secretName: tokens
            defaultMode: 0440
            items:
              - key: tokens.yaml
                path: tokens.yaml

---
# Source: coordsvc/templates/ingress.yaml
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: coordsvc
  namespace: "coordsvc"
  labels:
    app.kubernetes.io/name: coordsvc
    app.kubernetes.io/instance: "coordsvc"
    app.kubernetes.io/version: "1"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: "coordsvc-0.1.0"
spec:
  rules:
    - host: "example.com"
      http:
        paths:
          - path: "/"
            pathType: "Prefix"
            backend:
              service:
                name: coordsvc
                port:
                  name: http

---
# Source: coordsvc/templates/servicemonitor.yaml
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: coordsvc
  namespace: "coordsvc"
  labels:
    app.kubernetes.io/name: coordsvc
    app.kubernetes.io/instance: "coordsvc"
    app.kubernetes.io/version: "1"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: "coordsvc-0.1.0"
spec:
  # One of the two Services, or every replica would be counted twice.
  selector:
    matchLabels:
      app.kubernetes.io/name: coordsvc
      app.kubernetes.io/instance: "coordsvc"
      app.kubernetes.io/component: replicas
  endpoints:
    - port: http
      path: /metrics
      interval: 15s
      authorization:
        credentials:
          name: coordsvc-metrics
          key: token
