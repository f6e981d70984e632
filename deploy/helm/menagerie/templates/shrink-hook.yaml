{{- /*
Removes the members above `replicas` before their pods go, and fails the upgrade if that is unsafe. It exists only if
Helm sees that the upgrade shrinks an ensemble that has a quorum, so it delays no repair, rollback or first sync.
*/ -}}
{{- $live := lookup "apps/v1" "StatefulSet" .Release.Namespace (include "menagerie.name" .) -}}
{{- $shrinks := and (gt (int (dig "spec" "replicas" 0 $live)) (int .Values.replicas)) (dig "status" "readyReplicas" 0 $live) -}}
{{- if and $shrinks (ne (toString (.Values.hooks).shrink) "false") -}}
{{- $script := printf ". /chart/common.sh; write_client_login; exec menagerie member remove --above %d" (int .Values.replicas) -}}
apiVersion: batch/v1
kind: Job
{{ include "menagerie.metadata" (list . "-shrink") }}
  annotations:
    helm.sh/hook: pre-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: 2
  activeDeadlineSeconds: 240
  template:
    metadata:
      labels: {{- include "menagerie.toolLabels" (list . "hook" .Values.hooks) | nindent 8 }}
      {{- with (.Values.hooks).podAnnotations }}
      annotations: {{- toYaml . | nindent 8 }}
      {{- end }}
    spec: {{- include "menagerie.toolPod" (list . (list "bash" "-c" $script)) | nindent 6 }}
{{- end }}
