# The pods share sixteen subscriptions. Each pod's agent runs an unchanged program once for each subscription that it
# gets. docs/guides/rollouts.md explains the settings for a rollout.
#
# The agent must be the program's parent, to forward signals and to see it exit. A sidecar would keep sending
# heartbeats for a dead worker. So an init container puts the agent on a volume, and it becomes the command of the
# program's container.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: invoices-worker
  labels:
    app.kubernetes.io/name: invoices-worker
spec:
  replicas: 3
  minReadySeconds: 30
  selector:
    matchLabels:
      app.kubernetes.io/name: invoices-worker
  strategy:
    type: RollingUpdate
    rollingUpdate:
      maxSurge: 1
      maxUnavailable: 0
  template:
    metadata:
      labels:
        app.kubernetes.io/name: invoices-worker
        app.kubernetes.io/version: 1.4.0
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      # The drain window is 45 s; at its end the agent kills the program, and needs up to two seconds for its final notification.
      terminationGracePeriodSeconds: 60
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        seccompProfile:
          type: RuntimeDefault
      initContainers:
        - name: agent
          image: registry.example.com/coordsvc:unversioned
          args: [install, /agent/coordsvc]
          resources:
            requests:
              cpu: 10m
              memory: 32Mi
            limits:
              memory: 64Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - name: agent
              mountPath: /agent
      containers:
        - name: worker
          image: registry.example.com/invoices-worker:1.4.0
          # The agent generates an incarnation at each start. The pod's UID would not reveal a restarted container.
          command:
            - /agent/coordsvc
            - agent
            - --group=orders
            - --each=invoices-{0..15}
            - --probe-listen=:8081
            - --instance-id=$(INSTANCE_ID)
            - --label=version=$(VERSION)
            - --label=zone=$(ZONE)
            - --token-file=/etc/coordsvc/token
            - --drain-timeout=45s
            - --
          # The program, as the image's own entry point has it. If it chooses its own work, omit --each, and report that:
          #   curl -X POST "$COORDSVC_AGENT/subscriptions" -d invoices
          args: [/app/worker, "--shard={index}"]
          # The agent answers by itself, with 503 while this version is failing.
          readinessProbe:
            httpGet:
              path: /readyz
              port: 8081
            periodSeconds: 2
          env:
            - name: COORDSVC_SERVER
              value: http://coordsvc.coordsvc.svc:8080
            - name: INSTANCE_ID
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: VERSION
              valueFrom:
                fieldRef:
                  fieldPath: metadata.labels['app.kubernetes.io/version']
            # Kubernetes copies it from the node since 1.35; before that it is empty.
            - name: ZONE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.labels['topology.kubernetes.io/zone']
          resources:
            requests:
              cpu: 100m
              memory: 128Mi
            limits:
              memory: 256Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - name: agent
              mountPath: /agent
              readOnly: true
            - name: token
              mountPath: /etc/coordsvc
              readOnly: true
      volumes:
        - name: agent
          emptyDir:
            sizeLimit: 128Mi
        - name: token
          secret:
            secretName: orders-worker-coordsvc
            defaultMode: 0440
            items:
              - key: token
                path: token
