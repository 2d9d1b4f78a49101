# The pods share 24 subscriptions. Each pod's agent runs an unchanged program once for each subscription that it gets.
# docs/run/kubernetes.md installs it, and docs/run/rollouts.md explains the settings for a rollout.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: invoices-worker
automountServiceAccountToken: false
---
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
  # The time in which a bad version shows itself.
  minReadySeconds: 30
  # After this time without progress, `kubectl rollout status` fails.
  progressDeadlineSeconds: 180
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
    spec:
      serviceAccountName: invoices-worker
      automountServiceAccountToken: false
      enableServiceLinks: false
      # The drain window is 45 s; at its end the agent kills the program, and needs up to two seconds for its final notification.
      terminationGracePeriodSeconds: 60
      securityContext:
        runAsNonRoot: true
        # On OpenShift, remove these three.
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        seccompProfile:
          type: RuntimeDefault
      initContainers:
        - name: agent
          image: registry.example.com/coordsvc:v1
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
            - --each=invoices-{0..23}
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
            # It changes with every rollout, also with one that changes only a setting.
            - name: VERSION
              valueFrom:
                fieldRef:
                  fieldPath: metadata.labels['pod-template-hash']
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
            - name: tmp
              mountPath: /tmp
      volumes:
        # With --every, a step's checkpoint is a file there.
        - name: tmp
          emptyDir:
            sizeLimit: 64Mi
        - name: agent
          emptyDir:
            sizeLimit: 128Mi
        # The kubelet renews it after four fifths of its time.
        - name: token
          projected:
            sources:
              - serviceAccountToken:
                  audience: coordsvc
                  expirationSeconds: 7200
                  path: token
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: orders-workload
automountServiceAccountToken: false
---
# The workload raises an alarm even if no worker starts, or the last one leaves.
apiVersion: batch/v1
kind: Job
metadata:
  name: orders-workload
  # A Job cannot be changed, so these let Argo CD and Flux replace it. With kubectl, delete it before you apply a change.
  annotations:
    argocd.argoproj.io/sync-options: Force=true,Replace=true
    kustomize.toolkit.fluxcd.io/force: enabled
spec:
  template:
    metadata:
      annotations:
        # In a ConfigMap, a change would not run the Job again.
        workload: |
          group: orders
          subscriptions: ["invoices-{0..23}"]
    spec:
      restartPolicy: OnFailure
      serviceAccountName: orders-workload
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        # On OpenShift, remove these three.
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: apply
          image: registry.example.com/coordsvc:v1
          args: [workload, apply, --file=/etc/workload/workload.yaml, --token-file=/etc/coordsvc/token]
          env:
            - name: COORDSVC_SERVER
              value: http://coordsvc.coordsvc.svc:8080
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
            - name: workload
              mountPath: /etc/workload
              readOnly: true
            - name: token
              mountPath: /etc/coordsvc
              readOnly: true
      volumes:
        - name: workload
          downwardAPI:
            items:
              - path: workload.yaml
                fieldRef:
                  fieldPath: metadata.annotations['workload']
        - name: token
          projected:
            sources:
              - serviceAccountToken:
                  audience: coordsvc
                  expirationSeconds: 600
                  path: token
