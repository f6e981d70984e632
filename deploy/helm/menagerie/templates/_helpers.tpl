{{- define "menagerie.name" -}}
{{- $name := default .Release.Name .Values.fullnameOverride -}}
{{- if not (regexMatch "^[a-z]([a-z0-9-]{0,46}[a-z0-9])?$" $name) -}}
{{- fail (printf "%q cannot name the objects. Set fullnameOverride to at most 48 lower-case letters, digits and hyphens, beginning with a letter." $name) -}}
{{- end -}}
{{- $name -}}
{{- end -}}

{{- define "menagerie.releaseLabels" -}}
app.kubernetes.io/name: menagerie
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end -}}

{{- define "menagerie.serverLabels" -}}
{{ include "menagerie.releaseLabels" . }}
app.kubernetes.io/component: server
{{- end -}}

{{/* Arguments: the root, a suffix of the name. It ends in the labels, so that the caller can add some. */}}
{{- define "menagerie.metadata" -}}
{{- $root := first . -}}
metadata:
  name: {{ print (include "menagerie.name" $root) (last .) | quote }}
  namespace: {{ $root.Release.Namespace | quote }}
  labels:
    {{- include "menagerie.releaseLabels" $root | nindent 4 }}
    app.kubernetes.io/version: {{ $root.Chart.AppVersion | quote }}
    app.kubernetes.io/managed-by: {{ $root.Release.Service }}
    helm.sh/chart: {{ printf "%s-%s" $root.Chart.Name $root.Chart.Version | replace "+" "_" }}
{{- end -}}

{{- define "menagerie.clientPort" -}}
{{ ternary 2281 2181 .Values.tls.enabled }}
{{- end -}}

{{- define "menagerie.serviceHost" -}}
{{ include "menagerie.name" . }}.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end -}}

{{- define "menagerie.memberDomain" -}}
{{ include "menagerie.name" . }}-members.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end -}}

{{/* A server's address, without the name of its pod. */}}
{{- define "menagerie.addressSuffix" -}}
{{ include "menagerie.memberDomain" . }}:2888:3888;{{ if .Values.tls.enabled }};{{ end }}{{ include "menagerie.clientPort" . }}
{{- end -}}

{{/* The first three pods. The list does not change between 3, 5 and 7 replicas, so scaling restarts no server. */}}
{{- define "menagerie.seeds" -}}
{{- range $index := until (int (min 3 (int .Values.replicas))) -}}
{{ if $index }},{{ end }}{{ include "menagerie.name" $ }}-{{ $index }}.{{ include "menagerie.memberDomain" $ }}:{{ include "menagerie.clientPort" $ }}
{{- end -}}
{{- end -}}

{{- define "menagerie.authSecret" -}}
{{ default (print (include "menagerie.name" .) "-auth") .Values.auth.existingSecret }}
{{- end -}}

{{- define "menagerie.usersSecret" -}}
{{ default (print (include "menagerie.name" .) "-users") .Values.auth.existingUsersSecret }}
{{- end -}}

{{- define "menagerie.tlsSecret" -}}
{{ default (print (include "menagerie.name" .) "-tls") .Values.tls.existingSecret }}
{{- end -}}

{{/* Arguments: the root, the name of a Secret, its keys. A password that the cluster already has is kept. */}}
{{- define "menagerie.passwords" -}}
{{- $stored := (lookup "v1" "Secret" (first .).Release.Namespace (index . 1)).data | default dict -}}
{{- $data := dict -}}
{{- range last . -}}
{{- $_ := set $data . (get $stored . | default (randAlphaNum 32 | b64enc)) -}}
{{- end -}}
{{ toYaml $data }}
{{- end -}}
