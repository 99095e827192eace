package scenario

import (
	"strings"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/replay"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

const lending = "{kind: Service, name: pods, job: {gang: {gpus: 8}, value: {bid: 2 EUR/GPU-h}}, replicas: {max: 2}, lend: {to: kubernetes}}"

// lent has two nodes, and a guest that asks for 8.5 GPUs from 06:00 to 12:00 of one day in another year.
func lent(t *testing.T) Inputs {
	in := quick(t)
	in.Fleet, in.Service = file(t, "Model,Quantity\nNVIDIA H100,16\n"), file(t, lending)
	in.Demand = file(t, "time,gpus\n2019-05-01T00:00:00Z,0\n2019-05-01T06:00:00Z,8.5\n2019-05-01T12:00:00Z,0\n")
	return in
}

func TestAGuestsDayRepeats(t *testing.T) {
	s, err := Load(lent(t))
	if err != nil {
		t.Fatal(err)
	}
	o, err := replay.PlayService(s.Scene, *s.Service, func() error { return nil })
	if err != nil {
		t.Fatal(err)
	}
	const want = 2 * 9 * 2_000_000 * 6 // On two days the guest uses nine GPUs for six hours.
	if got := o.Service; max(got.Pay-want, want-got.Pay) > 50_000 || got.Changes != 4 || got.Served() != workload.One {
		t.Errorf("got %+v, want the pay %d, 4 changes and all demand served", got, want)
	}
}

func TestOnlyAKnownLackOfMemoryKeepsAServiceOffAGPU(t *testing.T) {
	for memory, want := range map[string]workload.PPM{"": workload.One, "8000000000": 0} {
		in := lent(t)
		in.Fleet = file(t, "Model,Quantity,Memory bytes\nNVIDIA H100,16,"+memory+"\n")
		in.Service = file(t, strings.Replace(lending, "gpus: 8", "gpus: 8, memory: 24GiB", 1))
		s, err := Load(in)
		expect.NoError(t, err)
		o, err := replay.PlayService(s.Scene, *s.Service, func() error { return nil })
		expect.NoError(t, err)
		expect.Equal(t, "the served demand with the memory "+memory, o.Service.Served(), want)
		expect.Equal(t, "a note of the assumption", strings.Contains(strings.Join(s.Notes, ";"), "assuming enough memory"), memory == "")
	}
}

func TestTheDemandDatesFlatPrices(t *testing.T) {
	in := lent(t)
	in.Power, in.Hashprice = "0.05 EUR/kWh", ""
	s, err := Load(in)
	if err != nil {
		t.Fatal(err)
	}
	if got, want := clock(s.From), "2019-05-01 00:00 UTC"; got != want {
		t.Errorf("got the start %s, want %s", got, want)
	}
}

func TestABadServiceIsRefused(t *testing.T) {
	edit := func(old, new string) func(*Inputs) {
		return func(in *Inputs) { in.Service = file(t, strings.Replace(lending, old, new, 1)) }
	}
	for want, spoil := range map[string]func(*Inputs){
		"needs --demand":  func(in *Inputs) { in.Demand = "" },
		"needs --service": func(in *Inputs) { in.Service = "" },
		"the load -1":     func(in *Inputs) { in.Demand = file(t, "time,gpus\n2024-03-01T00:00:00Z,-1\n") },
		"no node has":     edit("gpus: 8", "gpus: 4"),
		"is in USD":       edit("EUR", "USD"),
		"has no price":    edit(", value: {bid: 2 EUR/GPU-h}", ""),
	} {
		in := lent(t)
		spoil(&in)
		if _, err := Load(in); err == nil || workload.KindOf(err) != workload.Invalid || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want invalid input with %q", err, want)
		}
	}
}

func TestMemoryIsAssumedOnlyForTheGPUsThatTheServiceMayUse(t *testing.T) {
	for name, c := range map[string]struct {
		gang   workload.Gang
		memory []int64
		note   string
	}{
		"any model":         {workload.Gang{Memory: 24}, []int64{24, 24, 24, 8, 0}, "a, b"},
		"one model":         {workload.Gang{Memory: 24, Models: []workload.ModelName{"a"}}, []int64{0, 24, 0, 8, 0}, "a"},
		"no need of memory": {workload.Gang{}, []int64{0, 0, 0, 8, 0}, ""},
	} {
		l := loader{nodes: []state.NodeRegistered{{Devices: []workload.Device{{Kind: workload.GPU, Model: "b"}, {Kind: workload.GPU, Model: "a"},
			{Kind: workload.GPU, Model: "b"}, {Kind: workload.GPU, Model: "known", Memory: 8}, {Kind: workload.ASIC, Model: "s21"}}}}}
		l.assumeMemory(&c.gang)
		var memory []int64
		for _, d := range l.nodes[0].Devices {
			memory = append(memory, d.Memory)
		}
		models, _, _ := strings.Cut(strings.Join(l.notes, ""), ": assuming")
		expect.Equal(t, name, []any{memory, models}, []any{c.memory, c.note})
	}
}
