# The rights that Sluice's agents need in a Kubernetes to which they lend their nodes.
apiVersion: v1
kind: ServiceAccount
metadata: {name: sluice, namespace: kube-system}
---
apiVersion: v1
kind: Secret
type: kubernetes.io/service-account-token
metadata:
  name: sluice
  namespace: kube-system
  annotations: {kubernetes.io/service-account.name: sluice}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: sluice}
rules:
  # An agent reads its node, and sets and removes the taint sluice/closed.
  - {apiGroups: [""], resources: [nodes], verbs: [get, patch]}
  # It reads the waiting pods and those of its node. It deletes a pod that outstays the grace.
  - {apiGroups: [""], resources: [pods], verbs: [list, delete]}
  - {apiGroups: [""], resources: [pods/eviction], verbs: [create]}
  # It reads on which nodes a waiting pod's volumes lie.
  - {apiGroups: [""], resources: [persistentvolumeclaims, persistentvolumes], verbs: [list]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: sluice}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: sluice}
subjects: [{kind: ServiceAccount, name: sluice, namespace: kube-system}]
---
# A role cannot name single fields, so this policy narrows the right to patch nodes to Sluice's own taint.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: sluice}
spec:
  matchConstraints:
    resourceRules: [{apiGroups: [""], apiVersions: [v1], operations: [UPDATE], resources: [nodes]}]
  matchConditions:
    - {name: sluice, expression: 'request.userInfo.username == "system:serviceaccount:kube-system:sluice"'}
  validations:
    - message: Sluice may change only the taint sluice/closed
      expression: >-
        object.metadata.?labels == oldObject.metadata.?labels &&
        object.metadata.?annotations == oldObject.metadata.?annotations &&
        object.metadata.?ownerReferences == oldObject.metadata.?ownerReferences &&
        object.spec.?unschedulable == oldObject.spec.?unschedulable &&
        object.spec.?taints.orValue([]).filter(t, t.key != "sluice/closed" || t.effect != "NoSchedule") ==
        oldObject.spec.?taints.orValue([]).filter(t, t.key != "sluice/closed" || t.effect != "NoSchedule")
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: sluice}
spec: {policyName: sluice, validationActions: [Deny]}
