{{- range $name, $keys := include "menagerie.generatedPasswords" . | fromYaml }}
---
apiVersion: v1
kind: Secret
{{ include "menagerie.metadata" (list $ (trimPrefix (include "menagerie.name" $) $name)) }}
  {{- /* Like the volumes, the passwords outlive the release. */}}
  annotations:
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
{{- if not (include "menagerie.defersPasswords" $) }}
{{- $stored := (lookup "v1" "Secret" $.Release.Namespace $name).data | default dict }}
{{- $data := dict }}
{{- range $keys }}
{{- $_ := set $data . (get $stored . | default (randAlphaNum 32 | b64enc)) }}
{{- end }}
data: {{- toYaml $data | nindent 2 }}
{{- end }}
{{- end }}
