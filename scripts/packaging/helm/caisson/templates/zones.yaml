{{- if and (.Values.zones).enabled (ne (toString .Values.zones.createClusterRole) "false") }}
{{- /* All namespaces share these names. Neither part can contain a colon, so no two releases get the same one. */}}
{{- $name := printf "caisson-zones:%s:%s" .Release.Namespace (include "caisson.fullname" .) }}
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $name | quote }}
  labels:
    {{- include "caisson.labels" . | nindent 4 }}
rules:
  # `prepare` reads the zone of its machine. A role cannot be limited to the machine that runs the pod.
  - apiGroups: [""]
    resources: [nodes]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $name | quote }}
  labels:
    {{- include "caisson.labels" . | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ $name | quote }}}
subjects:
  - {kind: ServiceAccount, name: {{ include "caisson.account" . | quote }}, namespace: {{ .Release.Namespace | quote }}}
{{- end }}
