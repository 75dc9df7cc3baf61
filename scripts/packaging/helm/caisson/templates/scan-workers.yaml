{{- with .Values.scanWorkers }}
{{- if .enabled }}
{{- if not (and .image .existingSecret) }}
{{- fail "scanWorkers requires scanWorkers.image (an image with the scanner) and scanWorkers.existingSecret" }}
{{- end }}
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "caisson.jobMetadata" (list $ "scan-worker") | nindent 2 }}
spec:
  replicas: {{ int .replicaCount }}
  selector:
    matchLabels:
      {{- include "caisson.jobLabels" (list $ "scan-worker") | nindent 6 }}
  template:
    metadata:
      {{- include "caisson.podMetadata" (list $ . "scan-worker") | nindent 6 }}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        {{- include "caisson.podSecurityContext" $ | nindent 8 }}
      {{- range $key, $value := merge (pick . "nodeSelector" "tolerations" "affinity") (pick $.Values "imagePullSecrets") }}
      {{- if $value }}
      {{- toYaml (dict $key $value) | nindent 6 }}
      {{- end }}
      {{- end }}
      containers:
        - name: worker
          image: {{ quote .image }}
          imagePullPolicy: {{ $.Values.image.pullPolicy }}
          command: [caisson, scan, worker, --config=/run/secrets/caisson/scanner/worker.yaml]
          terminationMessagePolicy: FallbackToLogsOnError
          securityContext:
            {{- include "caisson.containerSecurityContext" $ | nindent 12 }}
            {{- toYaml (pick . "seccompProfile" "appArmorProfile") | nindent 12 }}
          resources:
            {{- toYaml .resources | nindent 12 }}
          volumeMounts:
            - {name: scanner, mountPath: /run/secrets/caisson/scanner, readOnly: true}
            - {name: tmp, mountPath: /var/tmp}
      volumes:
        - name: scanner
          secret: {secretName: {{ quote .existingSecret }}, items: [{key: worker.yaml, path: worker.yaml}]}
        - {name: tmp, emptyDir: {}}
{{- end }}
{{- end }}
