{{/* By default, nginx refuses layers over 1 MB, stores each upload first, and waits only for a minute. */}}
{{- define "caisson.ingressAnnotations" -}}
nginx.ingress.kubernetes.io/proxy-body-size: "0"
nginx.ingress.kubernetes.io/proxy-request-buffering: "off"
nginx.ingress.kubernetes.io/proxy-read-timeout: "900"
nginx.ingress.kubernetes.io/proxy-send-timeout: "900"
nginx.ingress.kubernetes.io/backend-protocol: {{ include "caisson.scheme" . | upper }}
{{- end }}

{{- if .Values.ingress.enabled }}
{{- $name := include "caisson.fullname" . }}
{{- $annotations := include "caisson.ingressAnnotations" . | fromYaml }}
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: {{ $name | quote }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "caisson.labels" . | nindent 4 }}
  annotations:
    {{- toYaml (mergeOverwrite $annotations .Values.ingress.annotations) | nindent 4 }}
spec:
  {{- with .Values.ingress }}
  {{- with .className }}
  ingressClassName: {{ quote . }}
  {{- end }}
  {{- if .tls }}
  tls:
    - hosts: [{{ quote .host }}]
      {{- with .tlsSecret }}
      secretName: {{ quote . }}
      {{- end }}
  {{- end }}
  rules:
    - host: {{ quote .host }}
      http:
        paths:
          - path: /
            pathType: Prefix
            backend:
              service: {name: {{ $name | quote }}, port: {name: registry}}
  {{- end }}
{{- end }}
