package kubernetes

import (
	"maps"
	"slices"
	"time"

	"github.com/sluice-project/sluice/agent/fill"
)

// unknownGPU stands for GPUs that nobody has named. The agent cannot resolve it, and so stops all miners.
const unknownGPU = "unknown"

// tracker joins what the API server, the kubelet and the runtime say about the node's pods.
type tracker struct {
	watched map[string]pod     // The key is podKey.
	started map[string]sandbox // The key is podKey.
	// lastListed has the kubelet's last listing with devices, by the pod's uid. A kubelet that starts lists nothing at first.
	lastListed map[string]listing
}

// sandbox is a pod as the runtime has shown it.
type sandbox struct {
	uid        string
	seen       time.Time
	containers map[string][]string // It has the GPUs that each container's specification names.
}

func newTracker() tracker {
	return tracker{started: map[string]sandbox{}, lastListed: map[string]listing{}}
}

func (t *tracker) addContainer(key, uid, name string, gpus []string, now time.Time) {
	box, known := t.started[key]
	if !known || box.uid != uid {
		box = sandbox{uid: uid, containers: map[string][]string{}}
	}
	box.seen = now
	box.containers[name] = gpus
	t.started[key] = box
}

// pod returns the API server's pod, unless the runtime has another pod of that name.
func (t *tracker) pod(key string) (pod, bool) {
	p, known := t.watched[key]
	if box, started := t.started[key]; started && box.uid != p.uid() {
		return pod{}, false
	}
	return p, known
}

// prune forgets the pods that are gone. A reading proves nothing about a container that came after it began.
func (t *tracker) prune(listed listings, began time.Time) {
	live := map[string]bool{}
	for _, p := range t.watched {
		live[p.uid()] = true
	}
	maps.DeleteFunc(t.started, func(key string, box sandbox) bool {
		_, isListed := listed[key]
		return !isListed && !live[box.uid] && box.seen.Before(began)
	})
	maps.DeleteFunc(t.lastListed, func(uid string, _ listing) bool { return !live[uid] })
}

// allWork returns the pods that have GPUs. hooked says that no container starts unseen.
func (t *tracker) allWork(listed listings, hooked bool) (all []fill.Work) {
	keys := slices.Collect(maps.Keys(listed))
	keys = slices.AppendSeq(keys, maps.Keys(t.watched))
	keys = slices.AppendSeq(keys, maps.Keys(t.started))
	slices.Sort(keys)
	for _, key := range slices.Compact(keys) {
		if w := t.work(key, listed[key], hooked); len(w.GPUs) > 0 {
			all = append(all, w)
		}
	}
	return all
}

// work returns the GPUs of one pod.
func (t *tracker) work(key string, l listing, hooked bool) fill.Work {
	w := fill.Work{Name: "pod " + key}
	p, known := t.pod(key)
	if p.ended() {
		return w
	}
	if known && len(l.gpus)+l.claims > 0 {
		t.lastListed[p.uid()] = l
	} else if last, has := t.lastListed[p.uid()]; has {
		l = last
	}
	w.GPUs = slices.Clone(l.gpus)
	for name, gpus := range t.started[key].containers {
		if !slices.Contains(l.containers, name) {
			w.GPUs = append(w.GPUs, gpus...)
		}
	}
	if hasUnnamedGPUs(p, l, t.started[key], hooked) {
		w.GPUs = append(w.GPUs, unknownGPU)
	}
	slices.Sort(w.GPUs)
	w.GPUs = slices.Compact(w.GPUs)
	return w
}

// hasUnnamedGPUs reports whether a pod may be using GPUs that neither the kubelet nor the runtime has named.
func hasUnnamedGPUs(p pod, l listing, box sandbox, hooked bool) bool {
	for _, init := range p.Spec.InitContainers {
		gpus, seen := box.containers[init.Name]
		named := len(gpus) > 0 || slices.Contains(l.containers, init.Name)
		if p.hidesGPUs(init) && !named && (seen || !hooked) {
			return true
		}
	}
	started := !p.pending() || len(box.containers) > 0
	if l.claims < len(p.Spec.ResourceClaims) && (started || !hooked) {
		return true
	}
	return started && p.wantsGPUs() && len(l.gpus) == 0
}

// awaitsGPUs reports whether a pod is bound to the node, and the kubelet has yet to choose its GPUs.
func (t *tracker) awaitsGPUs(listed listings) bool {
	for key, p := range t.watched {
		if p.pending() && p.wantsGPUs() && len(listed[key].gpus) == 0 {
			return true
		}
	}
	return false
}
