# A replica's identity has to be stable and unique. A StatefulSet gives a pod the same name again, and never runs two of
# one name.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: coordsvc
spec:
  serviceName: coordsvc-replicas
  podManagementPolicy: Parallel
  minReadySeconds: 5
  revisionHistoryLimit: 5
  updateStrategy:
    type: RollingUpdate
  selector:
    matchLabels:
      app.kubernetes.io/name: coordsvc
      app.kubernetes.io/instance: coordsvc
  template:
    spec:
      serviceAccountName: coordsvc
      automountServiceAccountToken: false
      # The links to a Service called coordsvc would be variables that begin with COORDSVC_.
      enableServiceLinks: false
      # 5 s of preStop and at most 10 s of stopping; the rest is margin.
      terminationGracePeriodSeconds: 30
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        seccompProfile:
          type: RuntimeDefault
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: coordsvc
              app.kubernetes.io/instance: coordsvc
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: coordsvc
              app.kubernetes.io/instance: coordsvc
      containers:
        - name: coordsvc
          image: coordsvc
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
            # The agent of the node that the pod runs on. A Service over several agents or servers does not do: the check is
            # registered with one, and the leader's session has to be made with the same.
            - name: COORDSVC_CONSUL_ADDR
              value: http://$(HOST_IP):8500
            - name: COORDSVC_CONSUL_CHECK_ADDRESS
              value: $(POD_IP):8089
            - name: COORDSVC_BUS_URL
              valueFrom:
                secretKeyRef:
                  name: coordsvc-engines
                  key: amqp-url
          ports:
            - name: http
              containerPort: 8080
            - name: check
              containerPort: 8089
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
          # Nodes learn with a delay that a pod ends. Until they have, new connections still come here; after SIGTERM they
          # would be refused within a second.
          lifecycle:
            preStop:
              sleep:
                seconds: 5
          resources:
            requests:
              cpu: 100m
              memory: 128Mi
            # No CPU limit: throttling pauses the process, which delays crash detection.
            limits:
              # For 3,500 workers with placed work, and their rollout. Add 110Mi for each further 1,000.
              memory: 512Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
