{{- $podResources := print .Values.kubeletDir "/pod-resources" | clean | quote -}}
{{- $nri := dir .Values.nri.socket | quote -}}
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: {{ .Release.Name }}-agent
  labels: {{- include "sluice.labels" . | nindent 4 }}
spec:
  selector:
    matchLabels: {{- include "sluice.labels" . | nindent 6 }}
      app.kubernetes.io/component: agent
  template:
    metadata:
      labels: {{- include "sluice.labels" . | nindent 8 }}
        app.kubernetes.io/component: agent
    spec:
      serviceAccountName: {{ .Release.Name }}-agent
      # The driver names the processes on a GPU by the host's ids.
      hostPID: true
      # A Service's variables could pass for Sluice's flags.
      enableServiceLinks: false
      # With a named user, the kubelet closes the account's token to the miners' accounts.
      securityContext: {runAsUser: 0, runAsGroup: 0}
      imagePullSecrets: {{ toJson .Values.image.pullSecrets }}
      tolerations: {{ toJson .Values.agent.tolerations }}
      {{- with .Values.agent.nodeSelector }}
      nodeSelector:
        {{- range $label, $value := . }}
        {{ $label | quote }}: {{ $value | quote }}
        {{- end }}
      {{- else }}
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms:
              - matchExpressions: [{key: nvidia.com/gpu.present, operator: In, values: ["true"]}]
              - matchExpressions: [{key: feature.node.kubernetes.io/pci-10de.present, operator: In, values: ["true"]}]
              - matchExpressions: [{key: cloud.google.com/gke-accelerator, operator: Exists}]
      {{- end }}
      containers:
        - name: agent
          {{- include "sluice.image" . | nindent 10 }}
          args: [agent]
          # The agent opens GPUs that it has not requested, sets their limits, and makes each miner's sandbox.
          securityContext: {privileged: true}
          resources: {{ toJson .Values.agent.resources }}
          terminationMessagePolicy: FallbackToLogsOnError
          env:
            - {name: SLUICE_FILL, value: kubernetes}
            - {name: SLUICE_NODE, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
            - {name: SLUICE_ADDRESS, valueFrom: {fieldRef: {fieldPath: status.hostIP}}}
            - {name: SLUICE_SITE, value: {{ .Values.site | quote }}}
            - {name: SLUICE_HALL, value: {{ .Values.hall | quote }}}
            - name: SLUICE_SERVERS
              value: {{ join "," .Values.join.servers | default (print (include "sluice.serverHost" .) ":7070") | quote }}
            {{- if .Values.join.token }}
            - {name: SLUICE_JOIN_TOKEN, valueFrom: {secretKeyRef: {name: {{ include "sluice.secretName" . }}, key: token}}}
            {{- else }}
            - {name: SLUICE_NODE_SECRET_FILE, value: /run/secrets/sluice/secret}
            {{- end }}
            - {name: SLUICE_KUBELET_DIR, value: {{ .Values.kubeletDir | quote }}}
            - {name: SLUICE_NRI_SOCKET, value: {{ .Values.nri.socket | quote }}}
            - {name: SLUICE_NRI_REQUIRED, value: {{ .Values.nri.required | quote }}}
            - {name: NVIDIA_DRIVER_ROOT, value: /driver-root}
            # NVIDIA's runtime would mount libraries that an upgrade of the driver outdates.
            - {name: NVIDIA_VISIBLE_DEVICES, value: void}
            {{- include "sluice.env" .Values.agent.env | indent 12 }}
          volumeMounts:
            - {name: data, mountPath: /var/lib/sluice}
            - {name: join, mountPath: /run/secrets/sluice, readOnly: true}
            # These are the sockets' folders, because a restart replaces a socket.
            - {name: pod-resources, mountPath: {{ $podResources }}, readOnly: true}
            - {name: nri, mountPath: {{ $nri }}, readOnly: true}
            # The Operator mounts its driver below this folder, and again after each upgrade.
            - {name: operator, mountPath: /run/nvidia, readOnly: true, mountPropagation: HostToContainer}
            - {name: driver, mountPath: /driver-root/usr, readOnly: true}
            {{- if .Values.miners }}
            - {name: miners, mountPath: /opt/miners, readOnly: true}
            {{- end }}
      volumes:
        {{- if .Values.join.token }}
        - {name: data, hostPath: {path: {{ .Values.join.dataDir | quote }}, type: DirectoryOrCreate}}
        {{- else }}
        - {name: data, emptyDir: {}}
        {{- end }}
        - {name: join, secret: {secretName: {{ include "sluice.secretName" . }}, defaultMode: 0400}}
        - {name: pod-resources, hostPath: {path: {{ $podResources }}, type: Directory}}
        - {name: nri, hostPath: {path: {{ $nri }}, type: DirectoryOrCreate}}
        - {name: operator, hostPath: {path: /run/nvidia, type: DirectoryOrCreate}}
        - {name: driver, hostPath: {path: {{ .Values.driverPrefix | quote }}, type: Directory}}
        {{- with .Values.miners }}
        - name: miners
          {{- toYaml . | nindent 10 }}
        {{- end }}
