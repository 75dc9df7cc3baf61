{{- $name := include "caisson.fullname" . -}}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name | quote }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "caisson.labels" . | nindent 4 }}
spec:
  # Also of five nodes: a push is acknowledged with two copies.
  maxUnavailable: 1
  selector:
    matchLabels:
      {{- include "caisson.selectorLabels" . | nindent 6 }}
