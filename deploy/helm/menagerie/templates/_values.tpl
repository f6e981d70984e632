{{/* Values that depend on other values, or on the cluster. */}}

{{- define "menagerie.repository" -}}
{{- $repository := .Values.image.repository -}}
{{- with (.Values.global).imageRegistry -}}
{{- /* As for Docker, the first component is a registry if it has a dot or a port, or is localhost. */ -}}
{{- $repository = print (trimSuffix "/" .) "/" (regexReplaceAll "^([^/]*[.:][^/]*|localhost)/" (trimPrefix (print (trimSuffix "/" .) "/") $repository) "") -}}
{{- end -}}
{{- $repository -}}
{{- end -}}

{{- define "menagerie.image" -}}
{{ include "menagerie.repository" . }}{{ with .Values.image.digest }}@{{ . }}{{ else }}:{{ default .Chart.AppVersion .Values.image.tag }}{{ end }}
{{- end -}}

{{- define "menagerie.pullSecrets" -}}
{{- $secrets := list -}}
{{- range concat ((.Values.global).imagePullSecrets | default list) (.Values.image.pullSecrets | default list) -}}
{{- $secrets = append $secrets (kindIs "string" . | ternary (dict "name" .) .) -}}
{{- end -}}
{{ uniq $secrets | toYaml }}
{{- end -}}

{{/* A global class does not apply to a StatefulSet that exists, because its claim template is immutable. */}}
{{- define "menagerie.storageClass" -}}
{{- $global := (.Values.global).storageClass | default (.Values.global).defaultStorageClass -}}
{{- $live := lookup "apps/v1" "StatefulSet" .Release.Namespace (include "menagerie.name" .) -}}
{{- if and $global $live -}}
{{- $claim := (first $live.spec.volumeClaimTemplates).spec -}}
{{- $global = hasKey $claim "storageClassName" | ternary ($claim.storageClassName | default "-") "" -}}
{{- end -}}
{{- .Values.persistence.storageClass | default $global | default "" -}}
{{- end -}}

{{- define "menagerie.podSecurityContext" -}}
{{- $context := deepCopy (.Values.podSecurityContext | default dict) -}}
{{- $mode := toString .Values.openshift -}}
{{- if not (has $mode (list "true" "false")) -}}
{{- $mode = get (dict "force" "true" "disabled" "false") (toString (((.Values.global).compatibility).openshift).adaptSecurityContext) -}}
{{- end -}}
{{- if eq ($mode | default (toString (.Capabilities.APIVersions.Has "security.openshift.io/v1"))) "true" -}}
{{- range list "runAsUser" "runAsGroup" "fsGroup" -}}
{{- if eq (int (get $context .)) 1000 }}{{ $_ := unset $context . }}{{ end -}}
{{- end -}}
{{- end -}}
{{ toYaml $context }}
{{- end -}}

{{/* A quantity such as 512Mi or 100m as a number. Arguments: its name, the quantity. */}}
{{- define "menagerie.quantity" -}}
{{- $text := toString (last .) -}}
{{- $number := regexFind "^[+]?[0-9.]+([eE][+-]?[0-9]+)?" $text -}}
{{- $factors := dict "" 1 "n" 1e-9 "u" 1e-6 "m" 1e-3 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "P" 1e15 "E" 1e18
  "Ki" 0x1p10 "Mi" 0x1p20 "Gi" 0x1p30 "Ti" 0x1p40 "Pi" 0x1p50 "Ei" 0x1p60 -}}
{{- $factor := get $factors (trimPrefix $number $text) -}}
{{- if not (and $number $factor) }}{{ fail (printf "%s cannot be %q. Write a quantity such as 512Mi or 500m." (first .) $text) }}{{ end -}}
{{- mulf $number $factor -}}
{{- end -}}

{{/*
Helm merges the user's resources into the defaults, which can put a request above its limit. The default then gives way.
Arguments: the root, the name of the value.
*/}}
{{- define "menagerie.resources" -}}
{{- $name := last . -}}
{{- $defaults := get (dict
  "resources" (list "requests.cpu=500m" "requests.memory=1Gi" "limits.memory=1Gi")
  "toolResources" (list "requests.cpu=100m" "requests.memory=128Mi" "limits.memory=256Mi")) $name -}}
{{- $resources := deepCopy (get (first .).Values $name | default dict) -}}
{{- range $key, $limit := $resources.limits -}}
{{- $request := get ($resources.requests | default dict) $key -}}
{{- if and $request $limit -}}
{{- $requested := include "menagerie.quantity" (list (print $name ".requests." $key) $request) | float64 -}}
{{- if gt $requested (include "menagerie.quantity" (list (print $name ".limits." $key) $limit) | float64) -}}
{{- if has (print "requests." $key "=" $request) $defaults -}}
{{- $_ := set $resources.requests $key $limit -}}
{{- else if has (print "limits." $key "=" $limit) $defaults -}}
{{- $_ := set $resources.limits $key $request -}}
{{- else -}}
{{- fail (printf "%s.requests.%s is above %s.limits.%s." $name $key $name $key) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{ toYaml $resources }}
{{- end -}}

{{/* A container has one preStop hook, so the chart's runs the user's command afterwards. */}}
{{- define "menagerie.lifecycle" -}}
{{- $lifecycle := deepCopy (.Values.lifecycle | default dict) -}}
{{- if and (include "menagerie.hasController" .) (or (not $lifecycle.preStop) $lifecycle.preStop.exec) -}}
{{- $controller := printf "%s-controller.%s.svc.%s" (include "menagerie.name" .) .Release.Namespace .Values.clusterDomain -}}
{{- $seconds := sub (.Values.terminationGracePeriodSeconds | default 30) 10 | max 0 | toString -}}
{{- $command := concat (list "bash" "/chart/pre-stop.sh" $controller $seconds) ((($lifecycle.preStop).exec).command | default list) -}}
{{- $_ := set $lifecycle "preStop" (dict "exec" (dict "command" $command)) -}}
{{- end -}}
{{ toYaml $lifecycle }}
{{- end -}}
