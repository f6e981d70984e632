apiVersion: v1
kind: Pod
{{ include "menagerie.metadata" (list . "-test") }}
    app.kubernetes.io/component: test
  annotations:
    helm.sh/hook: test
    helm.sh/hook-delete-policy: before-hook-creation
spec: {{- include "menagerie.toolPod" (list . (list "bash" "/chart/check.sh" (toString .Values.replicas))) | nindent 2 }}
