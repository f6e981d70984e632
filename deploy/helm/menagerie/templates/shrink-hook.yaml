{{- /*
Removes the members above `replicas` before their pods go, and again afterwards, in case one has restarted and rejoined.
An upgrade that is known not to shrink has no hook before it, so that it can repair an ensemble without a quorum.
*/ -}}
{{- $live := lookup "apps/v1" "StatefulSet" .Release.Namespace (include "menagerie.name" .) -}}
{{- $mayShrink := or (not $live) (gt (int (dig "spec" "replicas" 0 $live)) (int .Values.replicas)) -}}
{{- $script := printf ". /chart/common.sh; write_client_login; exec menagerie member remove --above %d" (int .Values.replicas) -}}
apiVersion: batch/v1
kind: Job
{{ include "menagerie.metadata" (list . "-shrink") }}
  annotations:
    helm.sh/hook: {{ if $mayShrink }}pre-upgrade,{{ end }}post-upgrade,pre-rollback,post-rollback
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: 2
  activeDeadlineSeconds: 240
  template:
    metadata:
      labels:
        {{- include "menagerie.releaseLabels" . | nindent 8 }}
        app.kubernetes.io/component: hook
    spec: {{- include "menagerie.toolPod" (list . (list "bash" "-c" $script)) | nindent 6 }}
