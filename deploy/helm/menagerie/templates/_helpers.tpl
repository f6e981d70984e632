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

{{/* Not empty if the release has a controller. --reuse-values can leave out any value that is newer than the release. */}}
{{- define "menagerie.hasController" -}}
{{ if ne (toString (.Values.controller).enabled) "false" }}true{{ end }}
{{- end -}}

{{/*
Not empty if the controller generates the passwords. It does so when `lookup` finds nothing, not even an empty list, as
in `helm template`. A rendering could then not keep the passwords of the one before.
*/}}
{{- define "menagerie.defersPasswords" -}}
{{ if and (include "menagerie.hasController" .) (not (lookup "apps/v1" "StatefulSet" .Release.Namespace "")) }}true{{ end }}
{{- end -}}

{{/* The keys of the generated passwords as YAML, by the name of their Secret. */}}
{{- define "menagerie.generatedPasswords" -}}
{{- $keys := dict -}}
{{- if not .Values.auth.existingSecret -}}
{{- $_ := set $keys (include "menagerie.authSecret" .) (list "admin-password" "quorum-password") -}}
{{- end -}}
{{- if not .Values.auth.existingUsersSecret -}}
{{- $_ := set $keys (include "menagerie.usersSecret" .) (.Values.auth.users | default list) -}}
{{- end -}}
{{ toYaml $keys }}
{{- end -}}

{{/* The labels of a pod that is not a server. Arguments: the root, its component, its values. */}}
{{- define "menagerie.toolLabels" -}}
{{- $own := set (include "menagerie.releaseLabels" (first .) | fromYaml) "app.kubernetes.io/component" (index . 1) -}}
{{ merge $own ((index . 2).podLabels | default dict) | toYaml }}
{{- end -}}
