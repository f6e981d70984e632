{{- if .Values.networkPolicy.enabled -}}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
{{ include "menagerie.metadata" (list . "") }}
spec:
  podSelector:
    matchLabels: {{- include "menagerie.serverLabels" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - ports: [{ port: 2888 }, { port: 3888 }]
      from:
        - podSelector:
            matchLabels: {{- include "menagerie.serverLabels" . | nindent 14 }}
    - ports: [{ port: {{ include "menagerie.clientPort" . }} }]
      {{- with .Values.networkPolicy.clients }}
      from:
        # Joining servers, the controller and the hooks are clients too.
        - podSelector:
            matchLabels: {{- include "menagerie.releaseLabels" $ | nindent 14 }}
        {{- toYaml . | nindent 8 }}
      {{- end }}
    {{- if .Values.metrics.enabled }}
    - ports: [{ port: 7000 }]
      {{- with .Values.networkPolicy.scrapers }}
      from: {{- toYaml . | nindent 8 }}
      {{- end }}
    {{- end }}
{{- end }}
