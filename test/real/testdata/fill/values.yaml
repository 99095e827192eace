# These values add one of each kind to those of the manual. The test makes the Secret "settings".
image: {pullPolicy: Never}
commonLabels: {team: platform}
commonAnnotations: {example.org/owner: platform}
agent:
  priorityClassName: serving
  env:
    FAKE_NVML: /run/nvidia/driver/script
    SLUICE_YIELD_LINGER: {valueFrom: {secretKeyRef: {name: settings, key: linger}}}
    EMPTY: ""
  podLabels: {role: mining}
  readinessProbe: {periodSeconds: 2}
  updateStrategy: {rollingUpdate: {maxUnavailable: 100%}}
server:
  envFrom: [{secretRef: {name: settings}}]
  extraVolumes: [{name: backups, emptyDir: {}}]
  extraVolumeMounts: [{name: backups, mountPath: /backups}]
  podAnnotations: {example.org/backup: "true"}
  affinity:
    nodeAffinity:
      requiredDuringSchedulingIgnoredDuringExecution:
        nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [gpu1.test]}]}]
  livenessProbe: {failureThreshold: 30}
