{{- /* A named template, so that the controller's pod can depend on its checksum. */ -}}
{{- define "menagerie.statefulSetSpec" -}}
{{- $name := include "menagerie.name" . -}}
{{- $hasController := include "menagerie.hasController" . | empty | not -}}
spec:
  serviceName: {{ $name }}-members
  replicas: {{ .Values.replicas }}
  # The first server creates the ensemble only when all seeds answer.
  podManagementPolicy: Parallel
  minReadySeconds: {{ int .Values.minReadySeconds }}
  # RollingUpdate deletes a pod even if the quorum needs it, so the release's controller replaces the pods.
  updateStrategy: { type: {{ $hasController | ternary "OnDelete" "RollingUpdate" }} }
  selector:
    matchLabels: {{- include "menagerie.serverLabels" . | nindent 6 }}
  template:
    metadata:
      labels: {{- merge (include "menagerie.serverLabels" . | fromYaml) (.Values.podLabels | default dict) | toYaml | nindent 8 }}
      annotations:
        checksum/config: {{ list (include "menagerie.zooCfg" .) (.Files.Glob "scripts/*").AsConfig .Values.auth.users | toJson | sha256sum | quote }}
        {{- /* Without it, `kubectl exec` prints a notice if the pod also has the container `restore` or a sidecar. */}}
        {{- merge (deepCopy (.Values.podAnnotations | default dict)) (dict "kubectl.kubernetes.io/default-container" "menagerie") | toYaml | nindent 8 }}
    spec:
      {{- include "menagerie.pod" . | nindent 6 }}
      automountServiceAccountToken: false
      serviceAccountName: {{ quote $name }}
      # On SIGTERM a server answers what it has accepted, and a leader hands over.
      terminationGracePeriodSeconds: {{ .Values.terminationGracePeriodSeconds }}
      {{- $servers := dict "matchLabels" (include "menagerie.serverLabels" . | fromYaml) }}
      {{- $sameNode := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" $servers }}
      affinity:
        {{- with .Values.nodeAffinity }}
        nodeAffinity: {{- toYaml . | nindent 10 }}
        {{- end }}
        podAntiAffinity:
          {{- if eq .Values.nodeAntiAffinity "required" }}
          requiredDuringSchedulingIgnoredDuringExecution: {{- list $sameNode | toYaml | nindent 12 }}
          {{- else }}
          preferredDuringSchedulingIgnoredDuringExecution: {{- list (dict "weight" 100 "podAffinityTerm" $sameNode) | toYaml | nindent 12 }}
          {{- end }}
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: {{ .Values.zoneSpread }}
          labelSelector: {{- toYaml $servers | nindent 12 }}
      {{- if .Values.restore.from }}
      initContainers:
        - name: restore
          command: [bash, /chart/restore.sh]
          {{- include "menagerie.container" . | nindent 10 }}
            {{- include "menagerie.serverEnv" . | nindent 12 }}
          {{- with .Values.restore.credentialsSecret }}
          envFrom: [{ secretRef: { name: {{ quote . }} } }]
          {{- end }}
          resources: {{- include "menagerie.resources" (list . "resources") | nindent 12 }}
          volumeMounts:
            {{- include "menagerie.serverMounts" . | nindent 12 }}
            {{- if .Values.restore.passwordSecret }}
            - { name: restore, mountPath: /secrets/restore, readOnly: true }
            {{- end }}
      {{- end }}
      containers:
        - name: menagerie
          command: [bash, /chart/start.sh]
          {{- include "menagerie.container" . | nindent 10 }}
            {{- include "menagerie.serverEnv" . | nindent 12 }}
          {{- if and .Values.backup.to .Values.backup.credentialsSecret }}
          envFrom: [{ secretRef: { name: {{ quote .Values.backup.credentialsSecret }} } }]
          {{- end }}
          ports:
            - { name: client, containerPort: {{ include "menagerie.clientPort" . }} }
            - { name: quorum, containerPort: 2888 }
            - { name: election, containerPort: 3888 }
            {{- if .Values.metrics.enabled }}
            - { name: metrics, containerPort: 7000 }
            {{- end }}
          startupProbe:
            tcpSocket: { port: client }
            periodSeconds: 2
            failureThreshold: {{ div .Values.startupSeconds 2 }}
          # This also succeeds without a quorum, because a restart would only delay the quorum.
          livenessProbe:
            exec: { command: [bash, /chart/probe.sh, live] }
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            exec: { command: [bash, /chart/probe.sh, ready] }
            periodSeconds: 3
            timeoutSeconds: 5
          {{- with include "menagerie.lifecycle" . | fromYaml }}
          lifecycle: {{- toYaml . | nindent 12 }}
          {{- end }}
          resources: {{- include "menagerie.resources" (list . "resources") | nindent 12 }}
          volumeMounts: {{- include "menagerie.serverMounts" . | nindent 12 }}
      volumes:
        {{- $awaited := include "menagerie.defersPasswords" . | empty | ternary dict (include "menagerie.generatedPasswords" . | fromYaml) }}
        {{- include "menagerie.serverVolumes" (list . $awaited) | nindent 8 }}
        {{- with .Values.extraVolumes }}{{ toYaml . | nindent 8 }}{{ end }}
        {{- if and .Values.restore.from .Values.restore.passwordSecret }}
        {{- include "menagerie.secretVolume" (list "restore" .Values.restore.passwordSecret dict) | nindent 8 }}
        {{- end }}
  volumeClaimTemplates:
    {{- $class := include "menagerie.storageClass" . }}
    {{- include "menagerie.claim" (list "data" $class .Values.persistence.size) | nindent 4 }}
    {{- if (.Values.persistence.log).enabled }}
    {{- $log := .Values.persistence.log }}
    {{- include "menagerie.claim" (list "datalog" ($log.storageClass | default $class) ($log.size | default "10Gi")) | nindent 4 }}
    {{- end }}
{{- end -}}

{{- /* Arguments: the name, the storage class, the size. */ -}}
{{- define "menagerie.claim" -}}
- apiVersion: v1
  kind: PersistentVolumeClaim
  metadata:
    name: {{ first . }}
  spec:
    accessModes: [ReadWriteOnce]
    {{- with index . 1 }}
    storageClassName: {{ eq . "-" | ternary "" . | quote }}
    {{- end }}
    resources:
      requests: { storage: {{ last . | quote }} }
{{- end -}}

{{- range include "menagerie.warnings" . | fromYamlArray -}}
# WARNING: {{ . }}
{{ end -}}
apiVersion: apps/v1
kind: StatefulSet
{{ include "menagerie.metadata" (list . "") }}
  annotations:
    checksum/release: {{ include "menagerie.statefulSetSpec" . | sha256sum | quote }}
{{ include "menagerie.statefulSetSpec" . }}
