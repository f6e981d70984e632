{{- $job := printf "%s/%s" .Release.Namespace (include "menagerie.name" .) -}}
{{- with .Values.metrics.serviceMonitor }}
{{- if .enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
{{ include "menagerie.metadata" (list $ "") }}
    {{- with .labels }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  selector:
    matchLabels:
      {{- include "menagerie.releaseLabels" $ | nindent 6 }}
      app.kubernetes.io/component: members
  endpoints:
    - port: metrics
      interval: {{ .interval }}
      relabelings:
        - { action: replace, targetLabel: job, replacement: {{ quote $job }} }
        # A pod's name outlives its address.
        - { action: replace, targetLabel: instance, sourceLabels: [__meta_kubernetes_pod_name] }
{{- end }}
{{- end }}
{{- with .Values.metrics.prometheusRule }}
{{- if .enabled }}
{{- /* Each rule is limited to this release, so that two releases do not raise each other's alerts. */}}
{{- $selector := printf "job=%q" $job }}
{{- $interval := $.Values.backup.interval | default "1h" }}
{{- $unit := get (dict "ms" 0.001 "s" 1 "m" 60 "h" 3600 "d" 86400) (regexFind "[a-z]+" $interval) }}
{{- $overdue := printf "> 3 * %d" (max 600 (int (mulf (regexFind "[0-9]+" $interval) $unit))) }}
{{- $rules := $.Files.Get "files/alerts.yml" | replace "job=\"zookeeper\"" $selector | replace "> 3 * 3600" $overdue | fromYaml }}
{{- range $rules.groups }}
{{- range .rules }}
{{- if not (hasPrefix "absent(" .expr) }}
{{- $_ := set . "expr" (printf "(%s) and on (job) up{%s}" .expr $selector) }}
{{- end }}
{{- end }}
{{- end }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
{{ include "menagerie.metadata" (list $ "") }}
    {{- with .labels }}{{ toYaml . | nindent 4 }}{{ end }}
spec: {{- toYaml $rules | nindent 2 }}
{{- end }}
{{- end }}
{{- with .Values.metrics.grafanaDashboard }}
{{- if .enabled }}
---
apiVersion: v1
kind: ConfigMap
{{ include "menagerie.metadata" (list $ "-dashboard") }}
    {{- with .labels }}{{ toYaml . | nindent 4 }}{{ end }}
data:
  menagerie.json: {{ $.Files.Get "files/grafana.json" | toJson }}
{{- end }}
{{- end }}
