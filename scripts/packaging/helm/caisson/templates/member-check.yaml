{{/* Below jobs.podLabels and jobs.podAnnotations. A sidecar would keep the job, and so every upgrade, from ending. */}}
{{- define "caisson.withoutSidecar" -}}
labels: {sidecar.istio.io/inject: "false", kuma.io/sidecar-injection: disabled}
annotations: {linkerd.io/inject: disabled, consul.hashicorp.com/connect-inject: "false"}
{{- end }}

{{/*
It runs before anything else of the new revision exists, with Argo CD also before the first install. So all that it
mounts is optional, and the ConfigMap of the nodes still lists the pods of the present revision.
*/}}
{{- define "caisson.memberCheckPod" -}}
{{- $name := include "caisson.fullname" . -}}
{{- $small := dict "requests" (dict "cpu" "10m" "memory" "32Mi") -}}
{{- $resources := (.Values.memberCheck).resources | default $small -}}
{{- $pod := include "caisson.jobPod" (list . "member-check") | fromYaml -}}
{{- $_ := merge $pod.metadata (include "caisson.withoutSidecar" . | fromYaml) -}}
{{ toYaml $pod }}
  automountServiceAccountToken: false
  containers:
    - name: check
      {{- include "caisson.jobContainer" (list . (dict "resources" $resources)) | nindent 6 }}
      args:
        - cluster
        - check-pods
        - --name={{ $name }}
        - --replicas={{ int .Values.replicaCount }}
        - --config=/etc/caisson/caisson.yaml
        - --config=/etc/caisson/last-pods.yaml
        {{- if and (include "caisson.caSecret" .) (kindIs "invalid" .Values.tls.plainHttp) }}
        - --tls-by-default
        {{- end }}
        {{- with .Values.voters }}
        - --voters={{ int . }}
        {{- end }}
        {{- with .Values.recovery.of }}
        - --recover-of={{ . }}
        - --cluster-id-file=/etc/caisson/cluster-id
        {{- end }}
      env:
        {{- range include "caisson.jobEnv" (list . .Values.settings.existingSecret) | fromYamlArray }}
        {{- with .valueFrom }}
        {{- $_ := set .secretKeyRef "optional" true }}
        {{- end }}
        - {{ toJson . }}
        {{- end }}
      volumeMounts:
        - {name: present, mountPath: /etc/caisson, readOnly: true}
        {{- include "caisson.clientMounts" . | nindent 8 }}
  volumes:
    - name: present
      projected:
        sources:
          - configMap: {name: {{ quote $name }}, optional: true}
          - configMap: {name: {{ $name }}-last-pods, optional: true}
          {{- if .Values.recovery.of }}
          - secret:
              name: {{ include "caisson.identitySecret" . | quote }}
              items: [{key: cluster-id, path: cluster-id}]
              optional: true
          {{- end }}
    {{- range include "caisson.clientVolumes" . | fromYamlArray }}
    {{- $_ := set .secret "optional" true }}
    - {{ toJson . }}
    {{- end }}
{{- end }}

{{- /* replicaCount 0 stops the registry on purpose. */ -}}
{{- if int .Values.replicaCount }}
# How many pods there were before replicaCount 0. As a hook, it stays when a revision lacks it.
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "caisson.jobMetadata" (list . "last-pods") | nindent 2 }}
  annotations:
    helm.sh/hook: pre-install,pre-upgrade,pre-rollback
    # After the check, which reads the one before.
    helm.sh/hook-weight: "1"
    helm.sh/hook-delete-policy: before-hook-creation
data:
  last-pods.yaml: |
    join: {peers: {{ include "caisson.peers" . }}}
{{- if ne (toString (.Values.memberCheck).enabled) "false" }}
{{- $pod := include "caisson.memberCheckPod" . }}
---
# `kubectl apply` cannot change a job, so another pod gives another name.
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "caisson.jobMetadata" (list . (printf "check-%s" (sha256sum $pod | trunc 5))) | nindent 2 }}
  annotations:
    helm.sh/hook: pre-upgrade,pre-rollback
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
spec:
  backoffLimit: 0
  # Less than the five minutes that Helm waits.
  activeDeadlineSeconds: 280
  ttlSecondsAfterFinished: 3600
  template:
    {{- $pod | nindent 4 }}
{{- end }}
{{- end }}
