{{- with .Values.leaseSync }}
{{- if .enabled }}
{{- $name := printf "%s-lease-sync" (include "caisson.fullname" $) }}
{{- $registries := .registries | default (compact (list $.Values.ingress.host)) }}
{{- if not $registries }}
{{- fail "leaseSync requires the registry's host name as pods use it: set leaseSync.registries or ingress.host" }}
{{- end }}
{{- /* Roles of the whole cluster are in no namespace. */}}
{{- $role := printf "%s.%s" $name $.Release.Namespace }}
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "caisson.jobMetadata" (list $ "lease-sync") | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ quote $role }}
  labels:
    {{- include "caisson.labels" $ | nindent 4 }}
rules:
  - {verbs: [list], apiGroups: [""], resources: [pods]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ quote $role }}
  labels:
    {{- include "caisson.labels" $ | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ quote $role }}}
subjects:
  - {kind: ServiceAccount, name: {{ quote $name }}, namespace: {{ quote $.Release.Namespace }}}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  {{- include "caisson.jobMetadata" (list $ "lease-sync") | nindent 2 }}
spec:
  schedule: {{ quote .schedule }}
  concurrencyPolicy: Forbid
  {{- if not (int $.Values.replicaCount) }}
  suspend: true
  {{- end }}
  jobTemplate:
    spec:
      backoffLimit: 0
      activeDeadlineSeconds: 1800
      template:
        {{- include "caisson.jobPod" (list $ "lease-sync") | nindent 8 }}
          serviceAccountName: {{ quote $name }}
          containers:
            - name: sync
              {{- include "caisson.jobContainer" (list $ .) | nindent 14 }}
              args:
                - lease
                - sync
                - --in-cluster
                - {{ printf "--holder=%s" .holder | quote }}
                - {{ printf "--for=%s" .for | quote }}
                {{- range $registries }}
                - {{ printf "--registry=%s" . | quote }}
                {{- end }}
                {{- if not .existingSecret }}
                - --user=oidc
                - --password-file=/run/secrets/caisson/login/token
                {{- end }}
              env:
                {{- if .existingSecret }}
                {{- include "caisson.jobEnv" (list $ .existingSecret) | nindent 16 }}
                {{- else }}
                {{- include "caisson.clientEnv" $ | nindent 16 }}
                {{- end }}
              volumeMounts:
                {{- if not .existingSecret }}
                - {name: login, mountPath: /run/secrets/caisson/login, readOnly: true}
                {{- end }}
                {{- include "caisson.clientMounts" $ | nindent 16 }}
          volumes:
            {{- if not .existingSecret }}
            - name: login
              projected:
                sources:
                  - serviceAccountToken:
                      path: token
                      audience: {{ .audience | default (first $registries) | quote }}
            {{- end }}
            {{- include "caisson.clientVolumes" $ | nindent 12 }}
{{- end }}
{{- end }}
