{{- $monitor := .Values.serviceMonitor | default dict }}
{{- if $monitor.enabled }}
{{- $secret := $monitor.secretName | default (print .Release.Name "-metrics") | quote }}
{{- $host := include "sluice.serverHost" . }}
{{- /* The shipped alerts and boards expect the jobs of deploy/monitoring/prometheus.yaml. */}}
{{- $jobs := list (dict "name" "sluice" "path" "/metrics" "interval" ($monitor.interval | default "15s")) }}
{{- if dig "devices" true $monitor }}
{{- $jobs = append $jobs (dict "name" "sluice-devices" "path" "/metrics/devices" "interval" "60s") }}
{{- end -}}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
{{ include "sluice.metadata" (dict "root" . "name" (print .Release.Name "-server") "labels" $monitor.labels) }}
spec:
  selector:
    matchLabels: {{- include "sluice.labels" . | nindent 6 }}
  endpoints:
    {{- range $jobs }}
    - port: https-metrics
      path: {{ .path }}
      interval: {{ .interval }}
      scheme: https
      tlsConfig: {serverName: {{ $host }}, ca: {secret: {name: {{ $secret }}, key: ca.crt}}}
      authorization: {credentials: {name: {{ $secret }}, key: token}}
      # Sluice's own labels service and instance must not give way to those of the target.
      honorLabels: true
      relabelings:
        - {action: replace, targetLabel: job, replacement: {{ .name }}}
        # The pod's address and name change with each restart, and would begin new series.
        - {action: replace, targetLabel: instance, replacement: {{ $host }}}
        - {action: labeldrop, regex: pod|service}
    {{- end }}
{{- end }}
