{{- if ne (toString (.Values.hooks).test) "false" -}}
{{- $metadata := (include "menagerie.metadata" (list . "-test") | fromYaml).metadata -}}
{{- $_ := merge $metadata.labels (include "menagerie.toolLabels" (list . "test" .Values.hooks) | fromYaml) -}}
{{- $hook := dict "helm.sh/hook" "test" "helm.sh/hook-delete-policy" "before-hook-creation" -}}
apiVersion: v1
kind: Pod
metadata: {{- set $metadata "annotations" (merge $hook ((.Values.hooks).podAnnotations | default dict)) | toYaml | nindent 2 }}
spec: {{- include "menagerie.toolPod" (list . (list "bash" "/chart/check.sh" (toString .Values.replicas))) | nindent 2 }}
{{- end }}
