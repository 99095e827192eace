{{- $name := include "sluice.secretName" . }}
{{- if not .Values.join.secretName }}
apiVersion: v1
kind: Secret
{{ include "sluice.metadata" (dict "root" . "name" $name) }}
data:
  {{- with .Values.join.token }}
  token: {{ b64enc . }}
  {{- else }}
  secret: {{ lookup "v1" "Secret" .Release.Namespace $name | dig "data" "secret" (randAlphaNum 48 | b64enc) }}
  {{- end }}
{{- end }}
