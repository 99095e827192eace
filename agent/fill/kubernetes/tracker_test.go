package kubernetes

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/workload"
)

const (
	oneGPU  = `"containers": [{"name": "main", "resources": {"limits": {"nvidia.com/gpu": "1"}}}]`
	bigInit = oneGPU + `, "initContainers": [{"name": "init", "resources": {"limits": {"nvidia.com/gpu": "2"}}}]`
	claimed = `"resourceClaims": [{"name": "gpu"}]`
	chat    = "default/chat"
)

func podJSON(phase, spec string) string {
	return fmt.Sprintf(`{"metadata": {"namespace": "default", "name": "chat", "uid": "1"}, "spec": {%s}, "status": {"phase": %q}}`, spec, phase)
}

func parse[T any](t *testing.T, text string) (value T) {
	t.Helper()
	if err := json.Unmarshal([]byte(text), &value); err != nil {
		t.Fatal(err)
	}
	return value
}

func gpusOf(pods tracker, listed listings, hooked bool) string {
	var all []string
	for _, w := range pods.allWork(listed, hooked) {
		all = append(all, w.GPUs...)
	}
	return strings.Join(all, " ")
}

func TestAPodsGPUs(t *testing.T) {
	a := listing{containers: []string{"main"}, gpus: []string{"GPU-a"}}
	for name, c := range map[string]struct {
		phase, spec string
		listed      listing
		started     string // It has the pod's uid, a container and its GPUs.
		unhooked    bool
		want        string
	}{
		"running":                     {phase: "Running", spec: oneGPU, listed: a, want: "GPU-a"},
		"succeeded, but listed":       {phase: "Succeeded", spec: oneGPU, listed: a},
		"failed in its init":          {phase: "Failed", spec: bigInit, listed: a, started: "1 init GPU-b"},
		"successor of an ended pod":   {phase: "Failed", spec: oneGPU, listed: a, started: "2 main", want: "GPU-a"},
		"ahead of the watch":          {listed: a, want: "GPU-a"},
		"only bound":                  {phase: "Pending", spec: oneGPU, unhooked: true},
		"running, but not listed":     {phase: "Running", spec: oneGPU, want: "unknown"},
		"sees GPUs, and has none":     {phase: "Running", listed: listing{containers: []string{"main"}}, started: "1 main GPU-a"},
		"init still to come":          {phase: "Pending", spec: bigInit, listed: a, want: "GPU-a"},
		"init with names":             {phase: "Pending", spec: bigInit, listed: a, started: "1 init GPU-a GPU-b", want: "GPU-a GPU-b"},
		"init without names":          {phase: "Pending", spec: bigInit, listed: a, started: "1 init", want: "GPU-a unknown"},
		"init without a hook":         {phase: "Pending", spec: bigInit, listed: a, unhooked: true, want: "GPU-a unknown"},
		"init over, without a hook":   {phase: "Running", spec: bigInit, listed: a, unhooked: true, want: "GPU-a"},
		"init on the same GPU":        {phase: "Pending", spec: strings.ReplaceAll(bigInit, "2", "1"), listed: a, unhooked: true, want: "GPU-a"},
		"claim under an old kubelet":  {phase: "Pending", spec: claimed, started: "1 main", want: "unknown"},
		"claim of some other devices": {phase: "Running", spec: claimed, listed: listing{claims: 1}},
	} {
		pods := newTracker()
		if c.phase != "" {
			pods.watched = map[string]pod{chat: parse[pod](t, podJSON(c.phase, c.spec))}
		}
		if words := strings.Fields(c.started); len(words) > 0 {
			pods.addContainer(chat, words[0], words[1], words[2:], time.Time{})
		}
		if got := gpusOf(pods, listings{chat: c.listed}, !c.unhooked); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestAPodIsRememberedUntilAllHaveDroppedIt(t *testing.T) {
	pods, now := newTracker(), time.Now()
	look := func(when string, listed listings, began time.Time, want string) {
		t.Helper()
		pods.prune(listed, began)
		if got := gpusOf(pods, listed, true); got != want {
			t.Errorf("%s: got %q, want %q", when, got, want)
		}
	}
	pods.addContainer(chat, "1", "init", []string{"GPU-b"}, now)
	look("a reading from before the hook", nil, now.Add(-1), "GPU-b")
	pods.watched = map[string]pod{chat: parse[pod](t, podJSON("Running", bigInit))}
	look("listed", listings{chat: {gpus: []string{"GPU-a"}}}, now.Add(1), "GPU-a GPU-b")
	look("a kubelet that starts", nil, now.Add(2), "GPU-a GPU-b")
	pods.watched = nil
	look("deleted", nil, now.Add(3), "")
	if left := len(pods.started) + len(pods.lastListed); left > 0 {
		t.Errorf("got %d records, want none", left)
	}
}

func TestNodeName(t *testing.T) {
	if got, want := NodeName("ip-1.ec2.internal"), "ip-1-ec2-internal"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	long := strings.Repeat("rack.", 20)
	if a, b := NodeName(long+"a"), NodeName(long+"b"); a == b || !workload.ValidName(a) {
		t.Errorf("got %q and %q, want two valid names", a, b)
	}
}
