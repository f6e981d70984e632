{{- include "menagerie.validate" . -}}
apiVersion: v1
kind: ConfigMap
{{ include "menagerie.metadata" (list . "-config") }}
data:
  zoo.cfg: |
    {{- include "menagerie.zooCfg" . | trim | nindent 4 }}
  {{- (.Files.Glob "scripts/*").AsConfig | nindent 2 }}
