{{- /* What is decided once, at the installation. It is not in the pods' checksum. */ -}}
{{- $live := lookup "v1" "ConfigMap" .Release.Namespace (print (include "menagerie.name" .) "-install") -}}
{{- $stored := $live.data | default dict -}}
{{- $suffix := include "menagerie.addressSuffix" . -}}
{{- if and $stored.addressSuffix (ne $suffix (toString $stored.addressSuffix)) -}}
{{- fail "tls.enabled and clusterDomain cannot change, because the members' addresses contain them. Restore a backup into a new release." -}}
{{- end -}}
apiVersion: v1
kind: ConfigMap
{{ include "menagerie.metadata" (list . "-install") }}
data:
  addressSuffix: {{ quote $suffix }}
  {{- /* The controller adds the next key when it first runs, so the time to pull the image does not count. */}}
  {{- if dig "metadata" "annotations" "menagerie/completed" "" $live }}
  {{- /* If Helm took the key over, a rollback to the first revision would delete it. */}}
  {{- else if hasKey $stored "bootstrapUntil" }}
  bootstrapUntil: {{ quote $stored.bootstrapUntil }}
  {{- else if not (include "menagerie.hasController" .) }}
  {{- $until := dateInZone "2006-01-02T15:04:05Z" (dateModify (printf "%dm" (int .Values.bootstrapMinutes)) now) "UTC" }}
  bootstrapUntil: {{ and .Release.IsInstall .Values.bootstrapMinutes | empty | ternary "" $until | quote }}
  {{- end }}
