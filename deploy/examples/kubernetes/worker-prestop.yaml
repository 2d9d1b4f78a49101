# A worker that sends its own heartbeats. Kubernetes runs preStop before SIGTERM, so the service learns of the
# shutdown first.
#
# The variables below give the program its identity. It gets SIGTERM when the announcement was made, finishes within
# DRAIN_SECONDS, and then sends a shutdown notification with "finished": true.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: orders-worker
  labels:
    app.kubernetes.io/name: orders-worker
spec:
  replicas: 3
  selector:
    matchLabels:
      app.kubernetes.io/name: orders-worker
  strategy:
    # With RollingUpdate, an old and a new pod would report the same subscriptions, which raises subscription.conflict.
    # Use it if the pods share a queue, and set shared_subscriptions in the group's workload.
    type: Recreate
  template:
    metadata:
      labels:
        app.kubernetes.io/name: orders-worker
        app.kubernetes.io/version: 1.4.0
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      # It counts from the beginning of preStop: 10 s for the announcement, 45 s for the drain window, 5 s of margin.
      terminationGracePeriodSeconds: 60
      securityContext:
        runAsNonRoot: true
        # On OpenShift, remove these three.
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: worker
          # Has curl and a shell besides the program.
          image: registry.example.com/orders-worker:1.4.0
          env:
            - name: COORDSVC_SERVER
              value: http://coordsvc.coordsvc.svc:8080
            - name: GROUP
              value: orders
            - name: DRAIN_SECONDS
              value: "45"
            - name: INSTANCE_ID
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            # The program generates a new incarnation at each start. The pod's UID would not do: it stays the same when a
            # liveness probe restarts the container.
            # For the heartbeats' labels, by which the dashboard groups.
            - name: VERSION
              valueFrom:
                fieldRef:
                  fieldPath: metadata.labels['app.kubernetes.io/version']
            # Kubernetes copies it from the node since 1.35; before that it is empty.
            - name: ZONE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.labels['topology.kubernetes.io/zone']
          lifecycle:
            preStop:
              exec:
                command:
                  - /bin/sh
                  - -c
                  - |
                    curl -sS --fail --max-time 3 --retry 5 --retry-delay 1 --retry-max-time 7 --retry-all-errors \
                      -H "Authorization: Bearer $(cat /etc/coordsvc/token)" -H 'Content-Type: application/json' \
                      -d "{\"group\": \"$GROUP\", \"instance_id\": \"$INSTANCE_ID\",
                           \"intent\": \"graceful\", \"drain_timeout_seconds\": $DRAIN_SECONDS}" \
                      "$COORDSVC_SERVER/v1/shutdowns"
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
            - name: token
              mountPath: /etc/coordsvc
              readOnly: true
      volumes:
        - name: token
          secret:
            secretName: orders-worker-coordsvc
            defaultMode: 0440
            items:
              - key: token
                path: token
