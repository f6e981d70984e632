{{- /* Like the volumes, the passwords outlive `helm uninstall`. */ -}}
{{- if not .Values.auth.existingSecret }}
---
apiVersion: v1
kind: Secret
{{ include "menagerie.metadata" (list . "-auth") }}
  annotations: { helm.sh/resource-policy: keep }
data: {{- include "menagerie.passwords" (list . (include "menagerie.authSecret" .) (list "admin-password" "quorum-password")) | nindent 2 }}
{{- end }}
{{- if not .Values.auth.existingUsersSecret }}
---
apiVersion: v1
kind: Secret
{{ include "menagerie.metadata" (list . "-users") }}
  annotations: { helm.sh/resource-policy: keep }
data: {{- include "menagerie.passwords" (list . (include "menagerie.usersSecret" .) .Values.auth.users) | nindent 2 }}
{{- end }}
