{{- define "sluice.gpuNodes" -}}
nodeAffinity:
  requiredDuringSchedulingIgnoredDuringExecution:
    nodeSelectorTerms:
      - matchExpressions: [{key: nvidia.com/gpu.present, operator: In, values: ["true"]}]
      - matchExpressions: [{key: feature.node.kubernetes.io/pci-10de.present, operator: In, values: ["true"]}]
      - matchExpressions: [{key: cloud.google.com/gke-accelerator, operator: Exists}]
{{- end }}

{{- define "sluice.agentEnv" -}}
- {name: SLUICE_FILL, value: kubernetes}
- {name: SLUICE_NODE, valueFrom: {fieldRef: {apiVersion: v1, fieldPath: spec.nodeName}}}
- {name: SLUICE_ADDRESS, valueFrom: {fieldRef: {apiVersion: v1, fieldPath: status.hostIP}}}
- {name: SLUICE_SITE, value: {{ .Values.site | quote }}}
{{- with .Values.hall }}
- {name: SLUICE_HALL, value: {{ quote . }}}
{{- end }}
- name: SLUICE_SERVERS
  value: {{ join "," .Values.join.servers | default (print (include "sluice.serverHost" .) ":7070") | quote }}
{{- if .Values.join.token }}
- {name: SLUICE_JOIN_TOKEN, valueFrom: {secretKeyRef: {name: {{ include "sluice.secretName" . }}, key: token}}}
{{- else }}
- {name: SLUICE_NODE_SECRET_FILE, value: /run/secrets/sluice/secret}
- {name: SLUICE_GPU_STATE_DIR, value: "/run/sluice-kubernetes/$(SLUICE_NODE)"}
{{- end }}
- {name: SLUICE_KUBELET_DIR, value: {{ .Values.kubeletDir | quote }}}
- {name: SLUICE_NRI_SOCKET, value: {{ .Values.nri.socket | quote }}}
- {name: SLUICE_NRI_REQUIRED, value: {{ .Values.nri.required | quote }}}
- {name: NVIDIA_DRIVER_ROOT, value: /driver-root}
# NVIDIA's runtime would mount libraries that an upgrade of the driver outdates.
- {name: NVIDIA_VISIBLE_DEVICES, value: void}
{{- end }}

{{- $agent := .Values.agent }}
{{- $podResources := print .Values.kubeletDir "/pod-resources" | clean | quote }}
{{- $nri := dir .Values.nri.socket | quote }}
{{- $affinity := ternary (include "sluice.gpuNodes" . | fromYaml) dict (empty $agent.nodeSelector) }}
{{- /* The Cluster Autoscaler would evict the agent together with the work, before it has reported the node as empty. */}}
{{- $annotations := dict "cluster-autoscaler.kubernetes.io/enable-ds-eviction" "false" }}
{{- $ready := "{exec: {command: [sluice, agent, ready]}, periodSeconds: 5, timeoutSeconds: 5, failureThreshold: 2}" -}}
apiVersion: apps/v1
kind: DaemonSet
{{ include "sluice.metadata" (dict "root" . "name" (print .Release.Name "-agent")) }}
spec:
  selector:
    matchLabels: {{- include "sluice.labels" . | nindent 6 }}
      app.kubernetes.io/component: agent
  {{- with $agent.updateStrategy }}
  updateStrategy: {{ toJson . }}
  {{- end }}
  template:
    {{- include "sluice.pod" (dict "root" . "component" "agent" "annotations" $annotations "affinity" $affinity) | nindent 4 }}
      serviceAccountName: {{ .Release.Name }}-agent
      # The driver names the processes on a GPU by the host's ids.
      hostPID: true
      # With a named user, the kubelet closes the account's token to the miners' accounts.
      securityContext: {runAsUser: 0, runAsGroup: 0}
      containers:
        - name: agent
          args: [agent]
          # The agent opens GPUs that it has not requested, sets their limits, and makes each miner's sandbox.
          securityContext: {privileged: true}
          {{- include "sluice.container" (dict "root" . "component" "agent" "env" (include "sluice.agentEnv" .)) | nindent 10 }}
          {{- include "sluice.probe" (list $agent "readinessProbe" $ready) | nindent 10 }}
          volumeMounts:
            - {name: data, mountPath: /var/lib/sluice}
            {{- if not .Values.join.token }}
            - {name: gpu-state, mountPath: /run/sluice-kubernetes}
            {{- end }}
            - {name: join, mountPath: /run/secrets/sluice, readOnly: true}
            # These are the sockets' folders, because a restart replaces a socket.
            - {name: pod-resources, mountPath: {{ $podResources }}, readOnly: true}
            - {name: nri, mountPath: {{ $nri }}, readOnly: true}
            # The Operator mounts its driver below this folder, and again after each upgrade.
            - {name: operator, mountPath: /run/nvidia, readOnly: true, mountPropagation: HostToContainer}
            - {name: driver, mountPath: /driver-root/usr, readOnly: true}
            - {name: driver-dev, mountPath: /driver-root/dev, readOnly: true}
            {{- if .Values.miners }}
            - {name: miners, mountPath: /opt/miners, readOnly: true}
            {{- end }}
            {{- include "sluice.items" $agent.extraVolumeMounts | indent 12 }}
      volumes:
        {{- if .Values.join.token }}
        - {name: data, hostPath: {path: {{ .Values.join.dataDir | quote }}, type: DirectoryOrCreate}}
        {{- else }}
        - {name: data, emptyDir: {}}
        # The record of the GPUs' settings lasts as long as they do: beyond the pod, and until the node reboots.
        - {name: gpu-state, hostPath: {path: /run/sluice-kubernetes, type: DirectoryOrCreate}}
        {{- end }}
        - {name: join, secret: {secretName: {{ include "sluice.secretName" . }}, defaultMode: 0400}}
        - {name: pod-resources, hostPath: {path: {{ $podResources }}, type: Directory}}
        - {name: nri, hostPath: {path: {{ $nri }}, type: DirectoryOrCreate}}
        - {name: operator, hostPath: {path: /run/nvidia, type: DirectoryOrCreate}}
        - {name: driver, hostPath: {path: {{ .Values.driverPrefix | quote }}, type: Directory}}
        - {name: driver-dev, hostPath: {path: /dev, type: Directory}}
        {{- with .Values.miners }}
        - name: miners
          {{- toYaml . | nindent 10 }}
        {{- end }}
        {{- include "sluice.items" $agent.extraVolumes | indent 8 }}
