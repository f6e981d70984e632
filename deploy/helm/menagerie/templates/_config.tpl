{{/* The settings of all servers. start.sh adds each server's address. */}}
{{- define "menagerie.zooCfg" -}}
{{- $own := dict
  "dataDir" "/data"
  "quorumListenOnAllIPs" true
  "member.seeds" (include "menagerie.seeds" .)
  "member.id" "host+1"
  "member.authFile" "/conf/member-login"
  "member.authScheme" "sasl"
  "admin.enableServer" true
  "admin.serverAddress" "127.0.0.1"
  "admin.serverPort" 8080
  "authProvider.sasl" "org.apache.zookeeper.server.auth.SASLAuthenticationProvider"
  "java.security.auth.login.config" "/conf/server.jaas"
  "superUser" "admin"
  "sessionRequireClientSASLAuth" .Values.auth.requireClientLogin
  "quorum.auth.enableSasl" true
  "quorum.auth.learnerRequireSasl" true
  "quorum.auth.serverRequireSasl" true -}}
{{- if .Values.tls.enabled -}}
{{- /* All servers share a wildcard certificate, which cannot name the one that connects. SASL identifies servers. */ -}}
{{- $own = mustMergeOverwrite $own (dict
  "ssl.keyStore.location" "/conf/keystore.pem"
  "ssl.trustStore.location" "/secrets/tls/ca.crt"
  "ssl.clientAuth" .Values.tls.clientAuth
  "client.certReload" true
  "sslQuorum" true
  "ssl.quorum.keyStore.location" "/conf/keystore.pem"
  "ssl.quorum.trustStore.location" "/secrets/tls/ca.crt"
  "ssl.quorum.clientHostnameVerification" "false"
  "sslQuorumReloadCertFiles" true) -}}
{{- end -}}
{{- if .Values.metrics.enabled -}}
{{- $_ := set $own "metricsProvider.className" "org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider" -}}
{{- $_ = set $own "metricsProvider.httpPort" 7000 -}}
{{- end -}}
{{- with .Values.backup -}}
{{- if .to -}}
{{- $own = mustMergeOverwrite $own (dict "backup.to" .to "backup.interval" .interval "backup.fullInterval" .fullInterval "backup.keep" .keep) -}}
{{- if .endpoint }}{{ $_ := set $own "backup.s3.endpoint" .endpoint }}{{ end -}}
{{- if .passwordSecret }}{{ $_ := set $own "backup.passwordFile" "/secrets/backup/password" }}{{ end -}}
{{- end -}}
{{- end -}}
{{- range $key, $value := .Values.config -}}
{{- if or (hasKey $own $key) (regexMatch "^(member\\.|server\\.|(dataLogDir|clientPort|secureClientPort|reconfigEnabled|admin\\.forceHttps)$)" $key) -}}
{{- fail (printf "config cannot set %s, because the chart manages it." $key) -}}
{{- end -}}
{{- $_ := set $own $key $value -}}
{{- end -}}
{{- range $key, $value := $own -}}
{{- /* Helm would print a large number with an exponent. */ -}}
{{ $key }}={{ kindIs "string" $value | ternary $value (toJson $value) }}
{{ end -}}
{{- end -}}

{{/* Rejects combinations of values that the schema cannot describe. */}}
{{- define "menagerie.validate" -}}
{{- with .Values -}}
{{- if and .tls.enabled (eq (empty .tls.existingSecret) (empty .tls.certManager.issuerRef.name)) -}}
{{- fail "tls.enabled needs either tls.existingSecret or tls.certManager.issuerRef.name." -}}
{{- end -}}
{{- if and (not .tls.enabled) (or .tls.existingSecret .tls.certManager.issuerRef) -}}
{{- fail "A certificate is configured, but tls.enabled is false." -}}
{{- end -}}
{{- if and .metrics.serviceMonitor.enabled (not .metrics.enabled) -}}
{{- fail "metrics.serviceMonitor needs metrics.enabled." -}}
{{- end -}}
{{- if and .metrics.prometheusRule.enabled (not .metrics.serviceMonitor.enabled) -}}
{{- fail "metrics.prometheusRule needs metrics.serviceMonitor, whose job its rules select." -}}
{{- end -}}
{{- if and .restore.from (eq (trimSuffix "/" .restore.from) (trimSuffix "/" .backup.to)) (eq .restore.endpoint .backup.endpoint) -}}
{{- fail "backup.to must differ from restore.from, because each ensemble needs its own location." -}}
{{- end -}}
{{- end -}}
{{- end -}}
