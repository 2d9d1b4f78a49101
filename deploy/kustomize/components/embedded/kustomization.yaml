# One replica on a volume, instead of Consul.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
components:
  - ../without-consul
patches:
  - patch: |
      apiVersion: apps/v1
      kind: StatefulSet
      metadata:
        name: coordsvc
      spec:
        replicas: 1
        template:
          spec:
            containers:
              - name: coordsvc
                lifecycle: null # the nodes have no other replica to route to meanwhile
                volumeMounts:
                  - name: data
                    mountPath: /data
        volumeClaimTemplates:
          - metadata:
              name: data
            spec:
              accessModes: [ReadWriteOnce]
              resources:
                requests:
                  storage: 1Gi
