package guest

import (
	"slices"
	"strconv"
	"strings"
	"time"
)

// The scheduler of Kubernetes blames the taint for every waiting pod, even for one that fits no node.
// This file therefore repeats the checks that need only the pod and the node.

// gpuPrefix begins the resource names of NVIDIA's device plugin.
const gpuPrefix = "nvidia.com/"

type metadata struct {
	Name, Namespace, UID, DeletionTimestamp string

	Labels map[string]string
}

type kubeNode struct {
	Metadata metadata
	Spec     struct {
		Unschedulable bool
		Taints        []taint
	}
	Status struct {
		Allocatable map[string]string
		Conditions  []condition
	}
}

type taint struct {
	Key       string `json:"key"`
	Value     string `json:"value,omitempty"`
	Effect    string `json:"effect"`
	TimeAdded string `json:"timeAdded,omitempty"`
}

type pod struct {
	Metadata metadata
	Spec     struct {
		Containers, InitContainers      []container
		SchedulingGates, ResourceClaims []struct{}

		NodeSelector map[string]string
		Tolerations  []toleration
		Volumes      []struct{ PersistentVolumeClaim struct{ ClaimName string } }
		Affinity     struct {
			NodeAffinity struct {
				Required *nodeSelector `json:"requiredDuringSchedulingIgnoredDuringExecution"`
			}
		}
	}
	Status struct {
		StartTime  time.Time
		Conditions []condition
	}
}

type condition struct{ Type, Status string }

type nodeSelector struct{ NodeSelectorTerms []selectorTerm }

type container struct {
	RestartPolicy string
	// The API server copies a limit into a missing request.
	Resources struct{ Requests map[string]string }
}

type toleration struct{ Key, Operator, Value, Effect string }

type selectorTerm struct{ MatchExpressions, MatchFields []requirement }

type requirement struct {
	Key, Operator string
	Values        []string
}

func (n *kubeNode) closed() bool {
	return slices.ContainsFunc(n.Spec.Taints, func(t taint) bool { return t.Key == Taint && t.Effect == "NoSchedule" })
}

func (n *kubeNode) unavailable() string {
	if n.Spec.Unschedulable {
		return "the node is cordoned"
	}
	if !slices.Contains(n.Status.Conditions, condition{"Ready", "True"}) {
		return "the node is not ready"
	}
	for name, amount := range n.Status.Allocatable { // Any match ends the search, so order does not matter.
		if strings.HasPrefix(name, gpuPrefix) && quantity(amount) > 0 {
			return ""
		}
	}
	return "the node has no allocatable nvidia.com/gpu"
}

// requests adds up what a pod needs at its peak. Sidecars run beside all that starts after them.
func (p pod) requests() map[string]float64 {
	running, peak := map[string]float64{}, map[string]float64{}
	for i, c := range slices.Concat(p.Spec.InitContainers, p.Spec.Containers) {
		stays := i >= len(p.Spec.InitContainers) || c.RestartPolicy == "Always"
		for name, amount := range c.Resources.Requests { // Each name has its own sum.
			peak[name] = max(peak[name], running[name]+quantity(amount))
			if stays {
				running[name] += quantity(amount)
			}
		}
	}
	return peak
}

func (p pod) gpus() int {
	sum := 0
	for name, amount := range p.requests() { // It is a sum, so order does not matter.
		if strings.HasPrefix(name, gpuPrefix) {
			sum += int(min(amount, 1<<20))
		}
	}
	return sum
}

// waitsForNode reports whether an open node could start a pod. One without GPUs counts only after the scheduler has
// found no other node for it.
func (p pod) waitsForNode(gpus int) bool {
	tried := slices.Contains(p.Status.Conditions, condition{"PodScheduled", "False"})
	return p.Metadata.DeletionTimestamp == "" && len(p.Spec.SchedulingGates) == 0 && (gpus > 0 || tried)
}

// holds reports whether the empty node is large enough for a pod.
func (n *kubeNode) holds(p pod) bool {
	for name, amount := range p.requests() { // All must hold, so order does not matter.
		if amount > quantity(n.Status.Allocatable[name]) {
			return false
		}
	}
	return true
}

// admits reports whether a pod's selector, affinity and tolerations allow the open node.
func (n *kubeNode) admits(p pod) bool {
	for key, want := range p.Spec.NodeSelector { // All must hold, so order does not matter.
		if got, has := n.Metadata.Labels[key]; !has || got != want {
			return false
		}
	}
	for _, t := range n.Spec.Taints {
		if t.Key != Taint && t.Effect != "PreferNoSchedule" && !slices.ContainsFunc(p.Spec.Tolerations, t.toleratedBy) {
			return false
		}
	}
	return n.selectedBy(p.Spec.Affinity.NodeAffinity.Required)
}

func (n *kubeNode) selectedBy(s *nodeSelector) bool {
	return s == nil || slices.ContainsFunc(s.NodeSelectorTerms, n.matches)
}

func (t taint) toleratedBy(o toleration) bool {
	return (o.Effect == "" || o.Effect == t.Effect) && (o.Key == "" || o.Key == t.Key) && (o.Operator == "Exists" || o.Value == t.Value)
}

func (n *kubeNode) matches(term selectorTerm) bool {
	all := func(list []requirement, values map[string]string) bool {
		return !slices.ContainsFunc(list, func(r requirement) bool { return !r.metBy(values) })
	}
	return len(term.MatchExpressions)+len(term.MatchFields) > 0 &&
		all(term.MatchExpressions, n.Metadata.Labels) && all(term.MatchFields, map[string]string{"metadata.name": n.Metadata.Name})
}

func (r requirement) metBy(values map[string]string) bool {
	value, has := values[r.Key]
	switch r.Operator {
	case "In":
		return has && slices.Contains(r.Values, value)
	case "NotIn":
		return !has || !slices.Contains(r.Values, value)
	case "Exists":
		return has
	case "DoesNotExist":
		return !has
	}
	got, err := strconv.ParseInt(value, 10, 64)
	if err != nil || len(r.Values) != 1 {
		return false
	}
	bound, err := strconv.ParseInt(r.Values[0], 10, 64)
	return err == nil && ((r.Operator == "Gt" && got > bound) || (r.Operator == "Lt" && got < bound))
}

var quantitySuffixes = map[string]float64{
	"": 1, "n": 1e-9, "u": 1e-6, "m": 1e-3, "k": 1e3, "M": 1e6, "G": 1e9, "T": 1e12, "P": 1e15, "E": 1e18,
	"Ki": 1 << 10, "Mi": 1 << 20, "Gi": 1 << 30, "Ti": 1 << 40, "Pi": 1 << 50, "Ei": 1 << 60,
}

// quantity reads an amount such as 500m or 64Gi. What it cannot read counts as zero.
func quantity(text string) float64 {
	digits := strings.TrimRight(text, "numkMGTPEKi")
	number, err := strconv.ParseFloat(digits, 64)
	if err != nil || !(number > 0 && number < 1e30) {
		return 0
	}
	return number * quantitySuffixes[text[len(digits):]]
}
