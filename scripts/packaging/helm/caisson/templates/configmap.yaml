{{- include "caisson.check" . -}}
{{- $name := include "caisson.fullname" . -}}
{{- $peers := list -}}
{{- range until (int .Values.replicaCount) -}}
{{- $peers = append $peers (printf "%s-%d-node:5200" $name .) -}}
{{- end -}}
{{- $config := include "caisson.config" . | fromYaml -}}
{{- $_ := set $config.join "peers" $peers -}}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name | quote }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "caisson.labels" . | nindent 4 }}
data:
  caisson.yaml: |
    {{- toYaml $config | nindent 4 }}
