{{/*
`helm upgrade --reuse-values` takes the defaults of the installed chart, and not those of this one. A value that an earlier
release lacks may therefore be absent, and its default belongs into the template.

Empty fields are left out, because the API server drops them and a comparison with the cluster would show a difference.
*/}}

{{/* Selectors cannot change after an installation, so neither can these labels. */}}
{{- define "sluice.labels" -}}
app.kubernetes.io/name: sluice
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{/* sluice.tags takes the root, and optionally further labels and annotations, which win over the common ones. */}}
{{- define "sluice.tags" -}}
{{- $values := .root.Values -}}
labels: {{ merge (include "sluice.labels" .root | fromYaml) (.labels | default dict) ($values.commonLabels | default dict) | toJson }}
{{- with merge dict (.annotations | default dict) ($values.commonAnnotations | default dict) }}
annotations: {{ toJson . }}
{{- end }}
{{- end }}

{{/* sluice.metadata takes the arguments of sluice.tags, and a name. */}}
{{- define "sluice.metadata" -}}
metadata:
  name: {{ .name | quote }}
  {{- if not .clusterWide }}
  namespace: {{ .root.Release.Namespace | quote }}
  {{- end }}
  {{- include "sluice.tags" . | nindent 2 }}
{{- end }}

{{/* sluice.pod begins the template of a component's pods. It takes the root, the component and the chart's own annotations. */}}
{{- define "sluice.pod" -}}
{{- $values := get .root.Values .component }}
{{- $labels := merge (dict "app.kubernetes.io/component" .component) ($values.podLabels | default dict) }}
{{- $annotations := merge dict ($values.podAnnotations | default dict) .annotations -}}
metadata:
  {{- include "sluice.tags" (dict "root" .root "labels" $labels "annotations" $annotations) | nindent 2 }}
spec:
  # A Service's variables could pass for Sluice's flags.
  enableServiceLinks: false
  {{- with .root.Values.image.pullSecrets }}
  imagePullSecrets: {{ toJson . }}
  {{- end }}
  {{- with $values.priorityClassName }}
  priorityClassName: {{ quote . }}
  {{- end }}
  {{- with $values.tolerations }}
  tolerations: {{ toJson . }}
  {{- end }}
  {{- with $values.nodeSelector }}
  nodeSelector:
    {{- range $label, $value := . }}
    {{ quote $label }}: {{ include "sluice.text" $value }}
    {{- end }}
  {{- end }}
  {{- with merge (deepCopy ($values.affinity | default dict)) (.affinity | default dict) }}
  affinity: {{ toJson . }}
  {{- end }}
{{- end }}

{{/* sluice.container takes the root, the component, and the chart's own variables as a list in YAML. */}}
{{- define "sluice.container" -}}
{{- $image := .root.Values.image }}
{{- $values := get .root.Values .component }}
{{- $env := $values.env | default dict -}}
image: "{{ $image.repository }}:{{ $image.tag | default .root.Chart.AppVersion }}"
imagePullPolicy: {{ $image.pullPolicy }}
terminationMessagePolicy: FallbackToLogsOnError
{{- with $values.resources }}
resources: {{ toJson . }}
{{- end }}
{{- with $values.envFrom }}
envFrom: {{ toJson . }}
{{- end }}
env:
  {{- range fromYamlArray .env }}
  {{- if not (hasKey $env .name) }}
  - {{ toJson . }}
  {{- end }}
  {{- end }}
  {{- range $name, $value := $env }}
  - name: {{ quote $name }}
    {{- if kindIs "map" $value }}
    valueFrom: {{ toJson $value.valueFrom }}
    {{- else if and (not (kindIs "invalid" $value)) (toString $value) }}
    value: {{ include "sluice.text" $value }}
    {{- end }}
  {{- end }}
{{- end }}

{{/* sluice.text quotes a scalar. Helm reads a number as a float, which `quote` alone would print as 1e+06. */}}
{{- define "sluice.text" -}}
{{ ternary (toJson .) . (kindIs "float64" .) | quote }}
{{- end }}

{{/* sluice.probe takes a component's values, a probe's name, and the chart's own form of that probe in YAML. */}}
{{- define "sluice.probe" -}}
{{- $values := index . 0 }}
{{- $name := index . 1 }}
{{- $given := get $values $name | default dict }}
{{- if dig "enabled" true $given -}}
{{ $name }}: {{ merge (omit $given "enabled") (index . 2 | fromYaml) | toJson }}
{{- end }}
{{- end }}

{{- define "sluice.items" -}}
{{- range . }}
- {{ toJson . }}
{{- end }}
{{- end }}

{{- define "sluice.serverHost" -}}
{{ .Release.Name }}-server.{{ .Release.Namespace }}.svc
{{- end }}

{{- define "sluice.secretName" -}}
{{ .Values.join.secretName | default (print .Release.Name "-join") }}
{{- end }}
