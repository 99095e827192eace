// Package kubernetes reads which GPUs of a node Kubernetes has allocated, and has miners leave before a container
// starts. It changes nothing in Kubernetes. DESIGN.md has the reasons.
package kubernetes

import (
	"cmp"
	"context"
	"log/slog"
	"sync"
	"time"

	"github.com/sluice-project/sluice/agent/fill"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/pace"
)

// Config says how the agent reaches Kubernetes.
type Config struct {
	Node        string
	Kubeconfig  string // Without it, the agent uses its pod's account.
	KubeletDir  string
	NRISocket   string
	NRIRequired bool // It forbids mining on a node whose runtime has no NRI.
	Log         *slog.Logger
}

const (
	// The kubelet has no watch. It is asked more often while a pod waits for its GPUs.
	idlePoll    = time.Second
	pendingPoll = 100 * time.Millisecond
	// retryPause lies between two connections to the API server or the runtime.
	retryPause = time.Second
	// kubeletPatience lets miners outlast a kubelet that is briefly busy.
	kubeletPatience = 5 * time.Second
)

// Source implements fill.Source.
type Source struct {
	config  Config
	changed chan struct{}

	mu      sync.Mutex
	pods    tracker
	node    node
	podsErr error
	nodeErr error
	hook    hookState
}

// New checks the credentials, and connects to nothing.
func New(config Config) (*Source, error) {
	if _, err := newAPIClient(config.Kubeconfig); err != nil {
		return nil, err
	}
	unread := workload.Errorf(workload.Unavailable, "the API server of Kubernetes has not answered yet")
	return &Source{config: config, changed: make(chan struct{}, 1), pods: newTracker(), podsErr: unread, nodeErr: unread}, nil
}

// Run implements fill.Source.
func (s *Source) Run(ctx context.Context, host fill.Host) {
	var wg sync.WaitGroup
	defer wg.Wait()
	wg.Go(func() { follow(ctx, s.config.Kubeconfig, "pods", "spec.nodeName="+s.config.Node, s.setPods) })
	wg.Go(func() { follow(ctx, s.config.Kubeconfig, "nodes", "metadata.name="+s.config.Node, s.setNode) })
	wg.Go(func() { s.serveHook(ctx, host) })
	for pace.Sleep(ctx, pendingPoll) {
		began := time.Now()
		listed, err := askKubelet(ctx, s.config.KubeletDir, kubeletPatience)
		allocation, pending := s.allocation(began, listed, err)
		host.Report(allocation)
		if pending {
			continue
		}
		select {
		case <-ctx.Done():
		case <-s.changed:
		case <-time.After(idlePoll):
		}
	}
}

// allocation joins the kubelet's answer with the rest. pending reports whether a pod may get GPUs at any moment.
func (s *Source) allocation(began time.Time, listed listings, kubeletErr error) (a fill.Allocation, pending bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	a = fill.Allocation{Began: began, Err: cmp.Or(kubeletErr, s.nodeErr, s.podsErr), Capacity: s.node.capacity()}
	if a.Err == nil {
		s.pods.prune(listed, began)
		a.Work = s.pods.allWork(listed, s.hook.connected)
		pending = s.pods.awaitsGPUs(listed)
	}
	a.Starting = s.node.starting(began)
	a.Fault, a.Warning = s.hook.verdict(s.config)
	if label := s.node.pausedLabel(); label != "" {
		a.Closed, a.ReleaseDriver = "the GPU Operator has paused "+label, true
	} else if why := s.node.whyClosed(); why != "" {
		// The draw of pods stays measured until the last has left.
		a.Closed, a.ReleaseDriver = why, len(a.Work) == 0
	}
	return a, pending
}

func (s *Source) setPods(pods map[string]pod, err error) {
	s.update(func() {
		s.podsErr = err
		if err == nil {
			s.pods.watched = pods
		}
	})
}

func (s *Source) setNode(nodes map[string]node, err error) {
	own, found := nodes[s.config.Node]
	s.update(func() {
		s.nodeErr = err
		switch {
		case err != nil:
		case found:
			s.node = own
		case s.node.key() != "":
			s.node.deleted = true
		default:
			s.nodeErr = workload.Errorf(workload.NotFound, "Kubernetes has no node %s", s.config.Node).Hint("give its name there with --fill-node")
		}
	})
}

// update makes a change under the lock, and has Run report it.
func (s *Source) update(change func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	change()
	select {
	case s.changed <- struct{}{}:
	default:
	}
}
