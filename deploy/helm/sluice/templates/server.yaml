{{- if not .Values.join.servers }}
{{- $name := print .Release.Name "-server" -}}
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: {{ $name }}
  labels: {{- include "sluice.labels" . | nindent 4 }}
  # The volume holds the books, so only a person deletes it.
  annotations: {helm.sh/resource-policy: keep}
spec:
  accessModes: [ReadWriteOnce]
  resources: {requests: {storage: {{ .Values.server.storage | quote }}}}
  {{- with .Values.server.storageClass }}
  storageClassName: {{ quote . }}
  {{- end }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  labels: {{- include "sluice.labels" . | nindent 4 }}
data:
  policy.yaml: {{ .Values.firstPolicy | b64enc | quote }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels: {{- include "sluice.labels" . | nindent 4 }}
spec:
  selector: {{- include "sluice.labels" . | nindent 4 }}
    app.kubernetes.io/component: server
  # The server calls itself by this name, and agents need it even while it is not ready.
  publishNotReadyAddresses: true
  ports:
    - {name: tls-grpc, port: 7070}
    - {name: tls-raft, port: 7071}
    - {name: tls-join, port: 7072}
    - {name: https, port: 7080}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}
  labels: {{- include "sluice.labels" . | nindent 4 }}
spec:
  replicas: 1
  strategy: {type: Recreate}
  selector:
    matchLabels: {{- include "sluice.labels" . | nindent 6 }}
      app.kubernetes.io/component: server
  template:
    metadata:
      labels: {{- include "sluice.labels" . | nindent 8 }}
        app.kubernetes.io/component: server
      annotations: {checksum/policy: {{ sha256sum .Values.firstPolicy | quote }}}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        # The server refuses keys that the kubelet has opened to the group.
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      imagePullSecrets: {{ toJson .Values.image.pullSecrets }}
      tolerations: {{ toJson .Values.server.tolerations }}
      nodeSelector: {{ toJson .Values.server.nodeSelector }}
      containers:
        - name: server
          {{- include "sluice.image" . | nindent 10 }}
          args:
            - server
            - --bootstrap
            - --advertise={{ include "sluice.serverHost" . }}
            - --grpc=:7070
            - --raft=:7071
            - --http=:7080
            - --node-secret-file=/run/secrets/sluice/secret
            {{- if .Values.firstPolicy }}
            - --first-policy=/run/secrets/policy/policy.yaml
            {{- end }}
          securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
          resources: {{ toJson .Values.server.resources }}
          terminationMessagePolicy: FallbackToLogsOnError
          env:
            # These two serve the command line under `kubectl exec`.
            - {name: SLUICE_CACERT, value: /var/lib/sluice/server/ca/ca.pem}
            - {name: SLUICE_TOKEN_FILE, value: /var/lib/sluice/server/admin-token}
            {{- include "sluice.env" .Values.server.env | indent 12 }}
          # This port opens once the first policy is in force.
          startupProbe: {tcpSocket: {port: 7072}, periodSeconds: 2, failureThreshold: 900}
          readinessProbe: {httpGet: {path: /readyz, port: 7080, scheme: HTTPS}, periodSeconds: 5, timeoutSeconds: 5}
          volumeMounts:
            - {name: data, mountPath: /var/lib/sluice}
            - {name: join, mountPath: /run/secrets/sluice, readOnly: true}
            - {name: policy, mountPath: /run/secrets/policy, readOnly: true}
      volumes:
        - {name: data, persistentVolumeClaim: {claimName: {{ $name }}}}
        - {name: join, secret: {secretName: {{ include "sluice.secretName" . }}, defaultMode: 0440}}
        - {name: policy, secret: {secretName: {{ $name }}, defaultMode: 0440}}
{{- end }}
