{{- if .Values.networkPolicy.enabled }}
{{- $name := include "caisson.fullname" . }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name | quote }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "caisson.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels:
      {{- include "caisson.selectorLabels" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: 5100}, {port: 5200}]
      from:
        - podSelector:
            matchLabels:
              {{- include "caisson.selectorLabels" . | nindent 14 }}
    - ports: [{port: 5000}]
      {{- with .Values.networkPolicy.from }}
      from:
        - podSelector:
            matchLabels:
              {{- include "caisson.releaseLabels" $ | nindent 14 }}
        {{- toYaml . | nindent 8 }}
      {{- end }}
{{- end }}
