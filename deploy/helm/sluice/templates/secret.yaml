{{- $join := .Values.join }}
{{- if and $join.servers (eq (empty $join.token) (empty $join.secretName)) }}
{{- fail "join.servers needs either join.token or join.secretName" }}
{{- end }}
{{- if and $join.token (not $join.servers) }}
{{- fail "join.token needs join.servers" }}
{{- end }}
{{- if and $join.servers .Values.firstPolicy }}
{{- fail "firstPolicy is for the chart's own server; with join.servers, use sluice policy apply" }}
{{- end }}
{{- if not $join.secretName }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "sluice.secretName" . }}
  labels: {{- include "sluice.labels" . | nindent 4 }}
data:
  {{- if $join.token }}
  token: {{ $join.token | b64enc }}
  {{- else }}
  {{- $installed := lookup "v1" "Secret" .Release.Namespace (include "sluice.secretName" .) }}
  secret: {{ dig "data" "secret" (randAlphaNum 48 | b64enc) $installed }}
  {{- end }}
{{- end }}
