{{/* The nodes' part of the values `bucket`. settings.yaml has the cluster's part. */}}

{{/* Keys of the nodes' configuration. */}}
{{- define "caisson.bucketConfig" -}}
{{- with .Values.bucket }}
{{- if .existingSecret }}
bucket_credentials: /run/secrets/caisson/bucket/credentials
{{- end }}
{{- if .caConfigMap }}
bucket_ca: /run/secrets/caisson/bucket-ca/ca.crt
{{- end }}
{{- range $key, $value := pick . "role" "networks" "cache" }}
{{- if $value }}
bucket_{{ $key }}: {{ toJson $value }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{/* Items of volumeMounts and volumes. */}}
{{- define "caisson.bucketMounts" -}}
{{- if .Values.bucket.existingSecret }}
- {name: bucket, mountPath: /run/secrets/caisson/bucket, readOnly: true}
{{- end }}
{{- if .Values.bucket.caConfigMap }}
- {name: bucket-ca, mountPath: /run/secrets/caisson/bucket-ca, readOnly: true}
{{- end }}
{{- end }}

{{- define "caisson.bucketVolumes" -}}
{{- with .Values.bucket.existingSecret }}
- name: bucket
  secret: {secretName: {{ quote . }}, items: [{key: credentials, path: credentials}]}
{{- end }}
{{- with .Values.bucket.caConfigMap }}
- name: bucket-ca
  configMap: {name: {{ quote . }}, items: [{key: ca.crt, path: ca.crt}]}
{{- end }}
{{- end }}

{{- define "caisson.bucketCheck" -}}
{{- range $key, $_ := include "caisson.bucketConfig" . | fromYaml -}}
{{- if hasKey $.Values.config $key -}}
{{- fail (printf "config.%s is also set by the bucket values: remove one of them" $key) -}}
{{- end -}}
{{- end -}}
{{- $config := include "caisson.config" . | fromYaml -}}
{{- if and $config.bucket_credentials $config.bucket_role -}}
{{- fail "the nodes use either a key or a role: remove bucket.existingSecret or bucket.role" -}}
{{- end -}}
{{- with .Values.bucket -}}
{{- if and (or .url .endpoint .region .store .settings .encryption .kmsKey) (not (and .url .endpoint .region)) -}}
{{- fail "a bucket requires bucket.url, bucket.endpoint and bucket.region" -}}
{{- end -}}
{{- if and .url (not (or $config.bucket_credentials $config.bucket_role)) -}}
{{- fail "the nodes need a key or a role for the bucket: set bucket.existingSecret or bucket.role" -}}
{{- end -}}
{{- end -}}
{{- end }}
