package guest

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/sluice-project/sluice/workload"
)

// Taint is the key of the taint that closes a node. GPU pods often tolerate nvidia.com/gpu, so Sluice
// needs a key of its own.
const Taint = "sluice/closed"

// podMemory is how long a pod is remembered after it has left the API. The processes of a pod that
// somebody deleted by force live on.
const podMemory = 10 * time.Minute

// kubernetes speaks to the API server through kubectl.
type kubernetes struct {
	name    string
	kubectl Tool
	// proc and allocations are the paths of /proc and of the kubelet's record of devices.
	proc, allocations string

	mu   sync.Mutex
	node *kubeNode            // It is the node as last read.
	seen map[string]time.Time // It says when each GPU pod was last seen here, by UID.

	storage storage // Only Queue uses it.
}

func newKubernetes(c Config, cache string) (*kubernetes, error) {
	kubectl, err := FindTool("kubectl", "KUBECONFIG="+c.File, "HOME="+cache)
	return &kubernetes{name: c.Node, kubectl: kubectl, proc: "/proc", allocations: kubeletAllocations, seen: map[string]time.Time{}}, err
}

// get reads a path of the API. A raw request spares kubectl its discovery.
func (k *kubernetes) get(ctx context.Context, path string, into any) error {
	out, err := k.kubectl(ctx, "", "get", "--raw", path)
	if err != nil {
		return err
	}
	if err := json.Unmarshal(out, into); err != nil {
		return fmt.Errorf("kubectl's answer for %s is unreadable: %w", path, err)
	}
	return nil
}

func (k *kubernetes) readNode(ctx context.Context) (*kubeNode, error) {
	var node kubeNode
	if err := k.get(ctx, "/api/v1/nodes/"+url.PathEscape(k.name), &node); err != nil {
		return nil, err
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	k.node = &node
	return &node, nil
}

// pods lists the unfinished pods of a node, or those without a node.
func (k *kubernetes) pods(ctx context.Context, node string, query url.Values) ([]pod, error) {
	query.Set("fieldSelector", "spec.nodeName="+node+",status.phase!=Succeeded,status.phase!=Failed")
	var list struct{ Items []pod }
	err := k.get(ctx, "/api/v1/pods?"+query.Encode(), &list)
	return list.Items, err
}

// Inspect implements Guest. Pods without GPUs are no work here: they may stay while the node mines.
func (k *kubernetes) Inspect(ctx context.Context) (Node, error) {
	node, err := k.readNode(ctx)
	if err != nil {
		return Node{}, err
	}
	pods, err := k.pods(ctx, k.name, url.Values{})
	if err != nil {
		return Node{}, err
	}
	out := Node{Open: !node.closed(), Unavailable: node.unavailable()}
	k.mu.Lock()
	defer k.mu.Unlock()
	maps.DeleteFunc(k.seen, func(_ string, at time.Time) bool { return time.Since(at) > podMemory })
	for _, p := range pods {
		gpus := p.gpus()
		if gpus == 0 && len(p.Spec.ResourceClaims) == 0 {
			continue
		}
		m := p.Metadata
		k.seen[m.UID] = time.Now()
		out.Work = append(out.Work, Work{ID: m.UID, Name: m.Namespace + "/" + m.Name, GPUs: max(gpus, 1), Started: p.Status.StartTime, Leaving: m.DeletionTimestamp != ""})
	}
	return out, nil
}

// Queue implements Guest. Version 0 lets the API server answer from its cache.
func (k *kubernetes) Queue(ctx context.Context, gpus int) ([]workload.GuestRequest, error) {
	pods, err := k.pods(ctx, "", url.Values{"resourceVersion": {"0"}})
	if err != nil {
		return nil, err
	}
	k.mu.Lock()
	node := k.node
	k.mu.Unlock()
	if node == nil {
		if node, err = k.readNode(ctx); err != nil {
			return nil, err
		}
	}
	var fits []workload.GuestRequest
	for _, p := range pods {
		wants := p.gpus()
		if len(p.Spec.ResourceClaims) > 0 {
			wants = max(wants, 1)
		}
		if wants <= gpus && p.waitsForNode(wants) && node.holds(p) && node.admits(p) && k.reachesVolumes(ctx, node, p) {
			fits = append(fits, workload.GuestRequest{ID: p.Metadata.UID, GPUs: wants, Nodes: 1})
		}
	}
	return fits, nil
}

// Recover implements Guest. The kubelet's return is all that Kubernetes needs.
func (k *kubernetes) Recover(context.Context, []string) error { return nil }

// Open implements Guest. An administrator's cordon is another field, and stays.
func (k *kubernetes) Open(ctx context.Context) error { return k.setClosed(ctx, false) }

// Close implements Guest.
func (k *kubernetes) Close(ctx context.Context) error { return k.setClosed(ctx, true) }

// setClosed replaces the list of taints. The patch fails if somebody else has changed that list
// meanwhile. A resource version would also fail at each report of the kubelet.
func (k *kubernetes) setClosed(ctx context.Context, closed bool) error {
	node, err := k.readNode(ctx)
	if err != nil || node.closed() == closed {
		return err
	}
	taints := slices.DeleteFunc(slices.Clone(node.Spec.Taints), func(t taint) bool { return t.Key == Taint })
	if closed {
		taints = append(taints, taint{Key: Taint, Effect: "NoSchedule"})
	}
	patch, err := json.Marshal([]object{
		{"op": "test", "path": "/spec/taints", "value": node.Spec.Taints},
		{"op": "add", "path": "/spec/taints", "value": taints},
	})
	if err != nil {
		return err
	}
	_, err = k.kubectl(ctx, "", "patch", "node", k.name, "--type=json", "--patch", string(patch))
	return err
}

type object = map[string]any

// evictionsAtOnce bounds the kubectl processes of one call of Evict.
const evictionsAtOnce = 8

// Evict implements Guest. An eviction honours disruption budgets and the pod's grace period. An urgent
// one deletes the pod with a grace of one second. Zero would remove the pod before its processes.
func (k *kubernetes) Evict(ctx context.Context, work []Work, urgent bool) error {
	errs := make([]error, len(work))
	var group errgroup.Group
	group.SetLimit(evictionsAtOnce)
	for i, w := range work {
		if w.Leaving && !urgent {
			continue
		}
		namespace, name, _ := strings.Cut(w.Name, "/")
		path := "/api/v1/namespaces/" + namespace + "/pods/" + name
		// The UID spares a successor of the same name on another node.
		options := object{"apiVersion": "v1", "kind": "DeleteOptions", "preconditions": object{"uid": w.ID}}
		verb, body := "delete", options
		if urgent {
			options["gracePeriodSeconds"] = 1
		} else {
			verb, path = "create", path+"/eviction"
			body = object{"apiVersion": "policy/v1", "kind": "Eviction", "metadata": object{"name": name, "namespace": namespace}, "deleteOptions": options}
		}
		group.Go(func() error {
			input, err := json.Marshal(body)
			if err == nil {
				_, err = k.kubectl(ctx, string(input), verb, "--raw", path, "-f", "-")
			}
			if err != nil {
				errs[i] = fmt.Errorf("pod %s: %w", w.Name, err)
			}
			return nil
		})
	}
	return errors.Join(group.Wait(), errors.Join(errs...))
}
