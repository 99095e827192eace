{{- $account := print .Release.Name "-agent" }}
{{- $role := print .Release.Namespace ":" $account -}}
apiVersion: v1
kind: ServiceAccount
{{ include "sluice.metadata" (dict "root" . "name" $account) }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
{{ include "sluice.metadata" (dict "root" . "name" $role "clusterWide" true) }}
rules:
  - {apiGroups: [""], resources: [pods, nodes], verbs: [list, watch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
{{ include "sluice.metadata" (dict "root" . "name" $role "clusterWide" true) }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ $role | quote }}}
subjects:
  - {kind: ServiceAccount, name: {{ $account }}, namespace: {{ .Release.Namespace | quote }}}
