apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "coordsvc.fullname" . }}
  namespace: {{ quote .Release.Namespace }}
  labels:
    {{- include "coordsvc.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  # A replica that is not ready anyway must not hold up the draining of its node.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      {{- include "coordsvc.selectorLabels" . | nindent 6 }}
