{{- if and .Values.tls.enabled (not .Values.tls.existingSecret) -}}
{{- $name := include "menagerie.name" . -}}
{{- $namespaced := print $name "." .Release.Namespace -}}
apiVersion: cert-manager.io/v1
kind: Certificate
{{ include "menagerie.metadata" (list . "") }}
spec:
  secretName: {{ include "menagerie.tlsSecret" . }}
  {{- toYaml .Values.tls.certManager | nindent 2 }}
  privateKey: { algorithm: ECDSA, size: 256, encoding: PKCS8, rotationPolicy: Always }
  usages: [digital signature, server auth, client auth]
  dnsNames:
    - "*.{{ include "menagerie.memberDomain" . }}"
    {{- concat (list $name $namespaced (print $namespaced ".svc") (include "menagerie.serviceHost" .)) (.Values.tls.extraDnsNames | default list) | toYaml | nindent 4 }}
{{- end }}
