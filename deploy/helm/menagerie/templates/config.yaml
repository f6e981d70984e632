{{- include "menagerie.validate" . -}}
apiVersion: v1
kind: ConfigMap
{{ include "menagerie.metadata" (list . "-config") }}
  annotations:
    # Flux would take the variables of the scripts for its own.
    kustomize.toolkit.fluxcd.io/substitute: disabled
data:
  zoo.cfg: |
    {{- include "menagerie.zooCfg" . | trim | nindent 4 }}
  {{- (.Files.Glob "scripts/*").AsConfig | nindent 2 }}
