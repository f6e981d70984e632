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
{{- $options := .Files.Get "files/options.yaml" | fromYaml -}}
{{- range $key, $value := .Values.config -}}
{{- if or (hasKey $own $key) (regexMatch "^(member\\.|server\\.|(dataLogDir|clientPort|secureClientPort|reconfigEnabled|admin\\.forceHttps)$)" $key) -}}
{{- fail (printf "config cannot set %s, because the chart manages it." $key) -}}
{{- end -}}
{{- if not (kindIs "invalid" $value) -}}
{{- $_ := set $own $key (include "menagerie.optionText" (list $key $value (get $options $key | default dict))) -}}
{{- end -}}
{{- end -}}
{{- range $key, $value := $own -}}
{{- if not (kindIs "invalid" $value) -}}
{{- /* Helm would print a large number with an exponent. */ -}}
{{ $key }}={{ kindIs "string" $value | ternary $value (toJson $value) }}
{{ end -}}
{{- end -}}
{{- end -}}

{{/*
The text of a value in zoo.cfg. It rejects what the server would reject for its type. The controller checks the rest.
Arguments: the key, the value, the key's row in files/options.yaml.
*/}}
{{- define "menagerie.optionText" -}}
{{- $value := index . 1 -}}
{{- $option := last . -}}
{{- $text := kindIs "string" $value | ternary $value (toJson $value) -}}
{{- /* YAML reads yes, no, on and off as booleans. */ -}}
{{- if and (kindIs "bool" $value) $option.booleans -}}
{{- $text = get $option.booleans $text | default $text -}}
{{- end -}}
{{- $trimmed := trim $text -}}
{{- $isValid := regexMatch ($option.pattern | default "") $trimmed -}}
{{- if and (hasKey $option "min") (regexMatch "^(0|-?[1-9][0-9]*)$" $trimmed) -}}
{{- $isValid = and (ge (float64 $trimmed) (float64 $option.min)) (le (float64 $trimmed) (float64 $option.max)) -}}
{{- end -}}
{{- if not $isValid -}}
{{- fail (printf "config.%s cannot be %q. Allowed: %s." (first .) $text $option.allowed) -}}
{{- end -}}
{{- $text -}}
{{- end -}}
