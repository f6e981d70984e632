apiVersion: v1
kind: ServiceAccount
{{ include "menagerie.metadata" (list . "") }}
  {{- with .Values.serviceAccount.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
automountServiceAccountToken: false
