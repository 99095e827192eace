{{- /* This file makes no object. It refuses the values that values.schema.json cannot refuse in plain words. */}}
{{- $join := .Values.join }}
{{- $monitored := (.Values.serviceMonitor | default dict).enabled }}
{{- if eq (toString .Values.enabled) "false" }}
{{- fail "enabled=false needs an umbrella chart; give its dependency on this chart `condition: sluice.enabled`" }}
{{- end }}
{{- if not .Values.image.repository }}
{{- fail "set image.repository to where you have pushed the image sluice-kubernetes" }}
{{- end }}

{{- if and $join.token (not $join.servers) }}
{{- fail "join.token needs join.servers" }}
{{- end }}
{{- if $join.servers }}
{{- if eq (empty $join.token) (empty $join.secretName) }}
{{- fail "join.servers needs either join.token or join.secretName" }}
{{- end }}
{{- range list "policy" "firstPolicy" }}
{{- if get $.Values . }}
{{- fail (print . " is for the chart's own server; with join.servers, use sluice policy apply") }}
{{- end }}
{{- end }}
{{- if $monitored }}
{{- fail "serviceMonitor.enabled is for the chart's own server; with join.servers, let Prometheus scrape those servers" }}
{{- end }}
{{- if .Values.server.waitForRestore }}
{{- fail "server.waitForRestore is for the chart's own server; with join.servers, restore the backup on those servers" }}
{{- end }}
{{- end }}

{{- $labels := dict "commonLabels" .Values.commonLabels "agent.podLabels" .Values.agent.podLabels "server.podLabels" .Values.server.podLabels }}
{{- range $place, $given := $labels }}
{{- range list "app.kubernetes.io/name" "app.kubernetes.io/instance" "app.kubernetes.io/component" }}
{{- if hasKey ($given | default dict) . }}
{{- fail (printf "%s cannot set %s, by which the chart finds its pods; choose another label" $place .) }}
{{- end }}
{{- end }}
{{- end }}

{{- if eq ($join.secretName | default "") (print .Release.Name "-join") }}
{{- $annotations := lookup "v1" "Secret" .Release.Namespace $join.secretName | dig "metadata" "annotations" dict }}
{{- if and (eq (get $annotations "meta.helm.sh/release-name") .Release.Name) (ne (get $annotations "helm.sh/resource-policy") "keep") }}
{{- fail (printf "join.secretName names the chart's own Secret %s, which Helm would now delete; copy it, and name the copy" $join.secretName) }}
{{- end }}
{{- end }}
