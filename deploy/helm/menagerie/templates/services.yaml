apiVersion: v1
kind: Service
{{ include "menagerie.metadata" (list . "") }}
  {{- with .Values.service.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  selector: {{- include "menagerie.serverLabels" . | nindent 4 }}
  ports:
    - { name: client, port: {{ include "menagerie.clientPort" . }}, targetPort: client }
---
apiVersion: v1
kind: Service
{{ include "menagerie.metadata" (list . "-members") }}
    app.kubernetes.io/component: members
spec:
  clusterIP: None
  # A member is ready only in a quorum, so the members must find each other before they are ready.
  publishNotReadyAddresses: true
  selector: {{- include "menagerie.serverLabels" . | nindent 4 }}
  ports:
    - { name: client, port: {{ include "menagerie.clientPort" . }} }
    - { name: quorum, port: 2888 }
    - { name: election, port: 3888 }
    {{- if .Values.metrics.enabled }}
    - { name: metrics, port: 7000 }
    {{- end }}
