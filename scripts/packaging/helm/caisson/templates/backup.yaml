{{- define "caisson.backupVolume" -}}
- name: backup
  persistentVolumeClaim:
    claimName: {{ .Values.backup.existingClaim | default (printf "%s-backup" (include "caisson.fullname" .)) | quote }}
{{- end }}

{{- define "caisson.backupClaimPod" -}}
{{ include "caisson.jobPod" (list . "backup") }}
  automountServiceAccountToken: false
  containers:
    - name: claim
      {{- include "caisson.jobContainer" (list . .Values.backup) | nindent 6 }}
      args: [version]
      volumeMounts: [{name: backup, mountPath: /backup}]
  volumes:
    {{- include "caisson.backupVolume" . | nindent 4 }}
{{- end }}

{{/* Takes a list: the chart's dot, the name after FULLNAME-, and values like those of `backup`. */}}
{{- define "caisson.backupCronJob" -}}
{{- $name := index . 1 -}}
{{- $values := last . -}}
{{- $ := first . -}}
{{- with $values -}}
apiVersion: batch/v1
kind: CronJob
metadata:
  {{- include "caisson.jobMetadata" (list $ $name) | nindent 2 }}
spec:
  schedule: {{ quote .schedule }}
  concurrencyPolicy: Forbid
  {{- if $.Values.recovery.of }}
  # The nodes have the claim, and `keep` must not remove the backup that is being restored.
  suspend: true
  {{- else if not (int $.Values.replicaCount) }}
  suspend: true
  {{- end }}
  jobTemplate:
    spec:
      # Another try continues the backup.
      backoffLimit: 2
      # Or a job that hangs would prevent all later ones.
      activeDeadlineSeconds: {{ int (.timeoutSeconds | default 86400) }}
      template:
        {{- include "caisson.jobPod" (list $ "backup") | nindent 8 }}
          automountServiceAccountToken: false
          {{- if (.second).schedule }}
          # A backup fails while another writes to the claim. All machines have the same system, so this pod waits.
          affinity:
            podAntiAffinity:
              requiredDuringSchedulingIgnoredDuringExecution:
                - topologyKey: kubernetes.io/os
                  labelSelector:
                    matchLabels:
                      {{- include "caisson.jobLabels" (list $ "backup") | nindent 22 }}
          {{- end }}
          containers:
            - name: backup
              {{- include "caisson.jobContainer" (list $ .) | nindent 14 }}
              args:
                - backup
                - create
                - /backup
                - --yes
                - --keep={{ int .keep }}
                {{- if .withoutBucket }}
                - --without-bucket
                {{- end }}
                {{- with .rate }}
                - {{ printf "--rate=%s" . | quote }}
                {{- end }}
              env:
                {{- include "caisson.jobEnv" (list $ .existingSecret) | nindent 16 }}
              volumeMounts:
                - {name: backup, mountPath: /backup}
                - {name: tmp, mountPath: /var/tmp}
                {{- include "caisson.clientMounts" $ | nindent 16 }}
          volumes:
            {{- include "caisson.backupVolume" $ | nindent 12 }}
            - {name: tmp, emptyDir: {}}
            {{- include "caisson.clientVolumes" $ | nindent 12 }}
{{- end }}
{{- end }}

{{- with .Values.backup }}
{{- if .enabled }}
{{ include "caisson.backupCronJob" (list $ "backup" .) }}
{{- if (.second).schedule }}
{{- if .withoutBucket }}
{{- fail "backup.second already creates the backups without the bucket: remove backup.withoutBucket" }}
{{- end }}
{{- $second := dict "schedule" .second.schedule "keep" (.second.keep | default 48) "withoutBucket" true }}
---
{{ include "caisson.backupCronJob" (list $ "backup-2" (merge $second .)) }}
{{- end }}
{{- if not .existingClaim }}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  {{- include "caisson.jobMetadata" (list $ "backup") | nindent 2 }}
  annotations:
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
spec:
  accessModes: [{{ .accessMode }}]
  {{- with .storageClass }}
  storageClassName: {{ quote . }}
  {{- end }}
  resources: {requests: {storage: {{ quote .size }}}}
---
{{- $pod := include "caisson.backupClaimPod" $ }}
# Most classes give a claim its volume only when a pod uses it. Until then `helm --wait` and Argo CD would wait.
# A job cannot be changed, so another pod gives another name.
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "caisson.jobMetadata" (list $ (printf "claim-%s" (sha256sum $pod | trunc 8))) | nindent 2 }}
spec:
  template:
    {{- $pod | nindent 4 }}
{{- end }}
{{- end }}
{{- end }}
