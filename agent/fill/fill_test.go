package fill

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

var (
	noon    = time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)
	inOrder = []GPU{{UUID: "GPU-a"}, {UUID: "GPU-b", Index: 1, Minor: 1}}
	swapped = []GPU{{UUID: "GPU-a", Minor: 1}, {UUID: "GPU-b", Index: 1}}
	withMIG = []GPU{{UUID: "GPU-a", Partitioned: true}, {UUID: "MIG-x"}, {UUID: "MIG-y"}}
)

func TestResolve(t *testing.T) {
	two := Gres{Count: 2}
	for _, c := range []struct {
		layout     Layout
		name, want string
	}{
		{Layout{GPUs: swapped}, "GPU-b::3", "[GPU-b] []"},
		{Layout{GPUs: swapped}, "1", "[GPU-b] []"},
		{Layout{GPUs: swapped}, "/dev/nvidia1", "[GPU-a] []"},
		{Layout{GPUs: swapped}, "nvidia0/vgpu2", "[GPU-b] []"},
		{Layout{GPUs: swapped}, "gpu-0", "[] []"},
		{Layout{GPUs: swapped}, "", "[] []"},
		{Layout{GPUs: withMIG}, "MIG-y", "[MIG-y] []"},
		{Layout{GPUs: withMIG}, "GPU-a", "[MIG-x MIG-y] []"},
		{Layout{GPUs: withMIG}, AllGPUs, "[MIG-x MIG-y] []"},
		{Layout{inOrder, two}, "gres/1", "[GPU-b] []"},
		{Layout{inOrder, two}, "gres/2", "[] []"},
		{Layout{inOrder, two}, "gres/-1", "[] []"},
		{Layout{inOrder, Gres{Count: 1}}, "gres/0", "[] []"},
		{Layout{swapped, two}, "gres/0", "[GPU-a] [GPU-b]"},
		{Layout{swapped, Gres{Count: 2, Order: []string{"/dev/nvidia0", "/dev/nvidia1"}}}, "gres/0", "[GPU-b] []"},
		{Layout{swapped, Gres{Count: 2, Order: []string{"GPU-a"}}}, "gres/1", "[] []"},
		{Layout{swapped, Gres{Count: 2, Order: []string{"GPU-a", "GPU-a"}}}, "gres/1", "[] []"},
		{Layout{withMIG, Gres{Count: 3}}, "gres/1", "[] []"},
		{Layout{withMIG, Gres{Count: 2, Order: []string{"MIG-y", "MIG-x"}}}, "gres/0", "[MIG-y] []"},
	} {
		expect.Equal(t, fmt.Sprintf("%q in %v", c.name, c.layout), fmt.Sprint(c.layout.Resolve(c.name)), c.want)
	}
	expect.Equal(t, "one unknown name clears all", Layout{GPUs: inOrder}.Clear([]string{"0", "7"}) == nil, true)
	expect.Equal(t, "both candidates", Layout{swapped, two}.Clear([]string{"gres/0"}), []string{"GPU-a", "GPU-b"})
}

func TestUses(t *testing.T) {
	chat, broken := []Work{{"pod chat", []string{"GPU-a::0", "GPU-a::1"}}}, errors.New("broken")
	fresh := View{Owner: workload.GuestKubernetes, GPUs: inOrder}
	busy := fresh.With(Allocation{Began: noon, Work: chat})
	for name, c := range map[string]struct {
		view View
		want string // It has the first GPU's work, the second's reason, and the status.
	}{
		"no report":    {fresh, "|an unknown allocation|failed"},
		"one pod":      {busy, "pod chat||ok"},
		"an error":     {busy.With(Allocation{Began: noon, Err: broken}), "pod chat|an unknown allocation|failed"},
		"an old one":   {busy.With(Allocation{Began: noon.Add(-MaxAge - 1)}), "|an unknown allocation|failed"},
		"a cordon":     {busy.With(Allocation{Began: noon, Work: chat, Closed: "a cordon"}), "pod chat|a cordon|ok"},
		"an upgrade":   {busy.With(Allocation{Began: noon, ReleaseDriver: true}), "|work on the driver|ok"},
		"a fault":      {busy.With(Allocation{Began: noon, Fault: broken}), "|broken|failed"},
		"a warning":    {busy.With(Allocation{Began: noon, Warning: broken}), "||ok"},
		"time slices":  {busy.With(Allocation{Began: noon, Work: append(chat, Work{"pod b", []string{"0"}})}), "pod b and 1 more||ok"},
		"a claim":      {busy.With(Allocation{Began: noon, Work: []Work{{"pod b", []string{"x"}}}}), `|pod b, whose GPU "x" cannot be identified|ok`},
		"missing GPUs": {View{}.With(Allocation{Began: noon, Capacity: 8}), "||failed"},
		"no GPU node":  {View{}.With(Allocation{Began: noon}), "||ok"},
	} {
		uses := c.view.Uses(noon)
		expect.Equal(t, name, fmt.Sprintf("%s|%s|%s", uses["GPU-a"].Work, uses["GPU-b"].Why, c.view.Status(noon).State), c.want)
	}
}

func TestANodeIsVacatedByItsLastKnownAllocation(t *testing.T) {
	chat, broken := []Work{{"pod chat", []string{"GPU-a"}}}, errors.New("broken")
	v := View{GPUs: inOrder}
	for i, step := range []struct {
		report Allocation
		want   bool
	}{
		{Allocation{Closed: "a cordon", Err: broken}, false},
		{Allocation{Closed: "a cordon", Work: chat}, false},
		{Allocation{Closed: "a cordon", Err: broken}, false},
		{Allocation{Closed: "a cordon"}, true},
		{Allocation{Closed: "a cordon", Err: broken}, true},
		{Allocation{Err: broken}, false},
		{Allocation{}, false},
		{Allocation{Starting: true}, false},
	} {
		v = v.With(step.report)
		expect.Equal(t, fmt.Sprint("vacated after report ", i), v.Vacancy().Driver == workload.CheckVacated, step.want)
	}
	expect.Equal(t, "a starting node without its driver", View{}.With(Allocation{Starting: true}).Vacancy().Driver, workload.CheckVacated)
}

func TestCapsCountTheRecentPeak(t *testing.T) {
	draws, gpu, use := Draws{}, workload.Device{UUID: "GPU-a", PowerLimit: 350}, Use{Work: "job 1", MayWork: true}
	for _, c := range []struct {
		second      int
		watts, want workload.BoardWatts
	}{{0, 30, 350}, {30, 200, 350}, {60, 90, 210}, {70, 300, 310}, {80, 300, 310}, {130, 90, 310}, {190, 90, 100}, {192, -1, 350}} {
		draws.Add(gpu.UUID, use, c.watts, time.Duration(c.second)*time.Second)
		expect.Equal(t, fmt.Sprint("at second ", c.second), draws.Describe(gpu, workload.GuestSlurm, use).Defies.Watts, c.want)
	}
	expect.Equal(t, "a free GPU", draws.Describe(gpu, workload.GuestSlurm, Use{}).Defies, workload.Defiance{})
}
