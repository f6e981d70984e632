{{- /* What is decided once, at the installation. It is not in the pods' checksum. */ -}}
{{- $stored := (lookup "v1" "ConfigMap" .Release.Namespace (print (include "menagerie.name" .) "-install")).data | default dict -}}
{{- $suffix := include "menagerie.addressSuffix" . -}}
{{- if and $stored.addressSuffix (ne $suffix (toString $stored.addressSuffix)) -}}
{{- fail "tls.enabled and clusterDomain cannot change, because the members' addresses contain them. Restore a backup into a new release." -}}
{{- end -}}
{{- $until := "" -}}
{{- if .Values.bootstrapMinutes -}}
{{- $fresh := dateInZone "2006-01-02T15:04:05Z" (dateModify (printf "%dm" (int .Values.bootstrapMinutes)) now) "UTC" -}}
{{- $until = ternary $fresh (get $stored "bootstrapUntil") .Release.IsInstall -}}
{{- end -}}
apiVersion: v1
kind: ConfigMap
{{ include "menagerie.metadata" (list . "-install") }}
data:
  addressSuffix: {{ quote $suffix }}
  bootstrapUntil: {{ quote $until }}
