{{/* The fields that all pods share. */}}
{{- define "menagerie.pod" -}}
enableServiceLinks: false
securityContext: {{- include "menagerie.podSecurityContext" . | nindent 2 }}
{{- with include "menagerie.pullSecrets" . | fromYamlArray }}
imagePullSecrets: {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .Values.nodeSelector }}
nodeSelector: {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .Values.tolerations }}
tolerations: {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .Values.priorityClassName }}
priorityClassName: {{ quote . }}
{{- end }}
{{- end -}}

{{/* The fields that all containers share. It ends in `env`, so that the caller can add variables. */}}
{{- define "menagerie.container" -}}
image: {{ include "menagerie.image" . | quote }}
{{- with .Values.image.pullPolicy }}
imagePullPolicy: {{ . }}
{{- end }}
terminationMessagePolicy: FallbackToLogsOnError
securityContext: {{- toYaml (.Values.securityContext | default dict) | nindent 2 }}
env:
  - { name: MENAGERIE_SERVER, value: {{ include "menagerie.seeds" . | quote }} }
  - { name: MENAGERIE_CLIENT_CONFIGURATION, value: /conf/client.properties }
  - { name: MENAGERIE_ZKCLI, value: "true" }
  {{- if .Values.tls.enabled }}
  - { name: MENAGERIE_CA, value: /secrets/tls/ca.crt }
  - { name: MENAGERIE_CERT, value: /secrets/tls/tls.crt }
  - { name: MENAGERIE_KEY, value: /secrets/tls/tls.key }
  {{- end }}
{{- end -}}

{{- define "menagerie.serverEnv" -}}
- name: POD_NAME
  valueFrom: { fieldRef: { fieldPath: metadata.name } }
- { name: MEMBER_ADDRESS, value: "$(POD_NAME).{{ include "menagerie.addressSuffix" . }}" }
- { name: CLIENT_PORT, value: {{ include "menagerie.clientPort" . | quote }} }
- { name: ZOO_LOG_DIR, value: /tmp }
{{- if (.Values.persistence.log).enabled }}
- { name: LOG_VOLUME, value: /datalog }
{{- end }}
- name: BOOTSTRAP_UNTIL
{{- if .Values.bootstrapMinutes }}
  valueFrom: { configMapKeyRef: { name: {{ include "menagerie.name" . }}-install, key: bootstrapUntil } }
{{- end }}
{{- with .Values.restore }}
{{- if .from }}
- { name: RESTORE_FROM, value: {{ quote .from }} }
- { name: RESTORE_AT, value: {{ .at | default "" | quote }} }
- { name: RESTORE_BRANCH, value: {{ .branch | default "" | quote }} }
- { name: RESTORE_SESSIONS, value: {{ eq (toString .endSessions) "false" | ternary "keep" "end" }} }
- { name: RESTORE_ENDPOINT, value: {{ .endpoint | default "" | quote }} }
{{- end }}
{{- end }}
{{- with .Values.extraEnv }}
{{ toYaml . }}
{{- end }}
{{- end -}}

{{- define "menagerie.mounts" -}}
- { name: chart, mountPath: /chart, readOnly: true }
- { name: conf, mountPath: /conf }
- { name: tmp, mountPath: /tmp }
- { name: auth, mountPath: /secrets/auth, readOnly: true }
{{- if .Values.tls.enabled }}
- { name: tls, mountPath: /secrets/tls, readOnly: true }
{{- end }}
{{- end -}}

{{- define "menagerie.serverMounts" -}}
{{ include "menagerie.mounts" . }}
- { name: data, mountPath: /data }
{{- if (.Values.persistence.log).enabled }}
- { name: datalog, mountPath: /datalog }
{{- end }}
- { name: users, mountPath: /secrets/users, readOnly: true }
{{- if and .Values.backup.to .Values.backup.passwordSecret }}
- { name: backup, mountPath: /secrets/backup, readOnly: true }
{{- end }}
{{- with .Values.extraVolumeMounts }}
{{ toYaml . }}
{{- end }}
{{- end -}}

{{/*
Arguments: the name of the volume, the name of the Secret, and the keys that the pod waits for, by the names of Secrets.
288 is the mode 0440.
*/}}
{{- define "menagerie.secretVolume" -}}
- name: {{ first . }}
  secret:
    secretName: {{ index . 1 | quote }}
    defaultMode: 288
    {{- with get (last .) (index . 1) }}
    items:
      {{- range . }}
      - { key: {{ quote . }}, path: {{ quote . }} }
      {{- end }}
    {{- end }}
{{- end -}}

{{/* Arguments: the root, the keys that the pod waits for. */}}
{{- define "menagerie.volumes" -}}
{{- $root := first . -}}
- { name: chart, configMap: { name: {{ include "menagerie.name" $root }}-config } }
- { name: conf, emptyDir: { medium: Memory, sizeLimit: 8Mi } }
- { name: tmp, emptyDir: {} }
{{ include "menagerie.secretVolume" (list "auth" (include "menagerie.authSecret" $root) (last .)) }}
{{- if $root.Values.tls.enabled }}
{{ include "menagerie.secretVolume" (list "tls" (include "menagerie.tlsSecret" $root) dict) }}
{{- end }}
{{- end -}}

{{/* The volumes for menagerie.serverMounts, except the claims and the user's. Arguments as for menagerie.volumes. */}}
{{- define "menagerie.serverVolumes" -}}
{{- $root := first . -}}
{{- $users := include "menagerie.usersSecret" $root -}}
{{ include "menagerie.volumes" . }}
{{- if and (hasKey (last .) $users) (not $root.Values.auth.users) }}
- { name: users, emptyDir: {} }
{{- else }}
{{ include "menagerie.secretVolume" (list "users" $users (last .)) }}
{{- end }}
{{- if and $root.Values.backup.to $root.Values.backup.passwordSecret }}
{{ include "menagerie.secretVolume" (list "backup" $root.Values.backup.passwordSecret dict) }}
{{- end }}
{{- end -}}

{{/* The spec of a pod that runs one command as the super user. Arguments: the root, the command. */}}
{{- define "menagerie.toolPod" -}}
{{- $root := first . -}}
{{ include "menagerie.pod" $root }}
automountServiceAccountToken: false
restartPolicy: Never
containers:
  - name: menagerie
    command: {{ last . | toJson }}
    {{- include "menagerie.container" $root | nindent 4 }}
      - { name: SERVICE, value: "{{ include "menagerie.serviceHost" $root }}:{{ include "menagerie.clientPort" $root }}" }
    resources: {{- include "menagerie.resources" (list $root "toolResources") | nindent 6 }}
    volumeMounts: {{- include "menagerie.mounts" $root | nindent 6 }}
volumes: {{- include "menagerie.volumes" (list $root dict) | nindent 2 }}
{{- end -}}
