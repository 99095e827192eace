package planner

import (
	"strings"
	"testing"

	"github.com/sluice-project/sluice/workload"
)

// TestCapacityRefusesWhatCanNeverStart holds the check at submission against halls whose
// caps, shapes and tenants leave less than their devices.
func TestCapacityRefusesWhatCanNeverStart(t *testing.T) {
	site := func(power string) string {
		return "kind: Site\nname: north\nzone: Europe/Berlin\nterritory: DE\ntariff: flat\npower: {cooling: {pue: 1.0}, " + power + "}\n"
	}
	perNode := func(n int) func(*workload.Spec) { return func(s *workload.Spec) { s.Gang.PerNode = n } }
	elastic := func(s *workload.Spec) { s.Gang.Elastic = &workload.Elastic{Min: 4, Max: 12, Step: 4} }
	for _, c := range []struct {
		name  string
		yaml  []string
		place string
		gpus  int
		edit  func(*workload.Spec)
		want  string // of error and hint; empty: it may start
	}{
		{"no cap", nil, "north/air", 12, nil, ""},
		{"hall", []string{site("halls: [{name: air, cap: 3kW}]")}, "north/air", 12, nil, "12 GPUs (g1 of north/air) draw 3600 W together, but the power cap of north/air (3000 W) leaves at most 3000 W|ask for at most 9 GPUs"},
		{"hall, what fits", []string{site("halls: [{name: air, cap: 3kW}]")}, "north/air", 9, nil, ""},
		{"whole shares of nodes", []string{site("halls: [{name: air, cap: 3kW}]")}, "north/air", 12, perNode(4), "ask for at most 8 GPUs"},
		{"the narrowest width counts", []string{site("halls: [{name: air, cap: 3kW}]")}, "north/air", 12, elastic, ""},
		{"the lowest of several caps", []string{site("cap: 2.5kW, halls: [{name: air}]")}, "north/air", 12, nil, "power cap of north (2500 W)|at most 8 GPUs"},
		{"rack", []string{site("halls: [{name: air, racks: [{name: r1, cap: 1kW}]}]")}, "north/air/r1", 4, nil, "north/air/r1"},
		{"tenant", []string{"kind: Tenant\nname: default\nguarantee: 2 GPU\nborrow: 3 GPU\ntransferPrice: 0.20 USD/GPU-h\n"}, "north/air", 6, nil, "tenant default may use only 5"},
		{"slower jobs draw less", []string{site("halls: [{name: air, cap: 3kW}]"),
			"kind: DeviceProfile\nmodel: g1\nmodes: [{algorithm: kheavyhash, hashrate: 1GH/s, power: 200W}]\ntraining: {speed: 1.0, power: 300W, powerSteps: [{cap: 200W, speed: 0.8}]}\nidle: 20W\n"}, "north/air", 12, nil, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := newWorld(t, c.yaml...)
			for _, n := range []string{"n1", "n2", "n3"} {
				w.node(n, c.place, "g1", 4)
			}
			spec := workload.Spec{Name: "a", Gang: workload.Gang{GPUs: c.gpus}}
			if c.edit != nil {
				c.edit(&spec)
			}
			err := CapacityOf(w.s.View(), w.s.Effective()).CheckFits(spec.Default())
			if err == nil {
				if c.want != "" {
					t.Fatalf("accepted, want %q", c.want)
				}
				return
			}
			if c.want == "" {
				t.Fatalf("refused: %v", err)
			}
			for want := range strings.SplitSeq(c.want, "|") {
				if text := err.Text + " " + err.Next; !strings.Contains(text, want) {
					t.Errorf("%s\nlacks %q", text, want)
				}
			}
		})
	}
}

// TestGangsDoNotSpanHalls: a gang lies in one hall, so that enough GPUs in all are not enough.
func TestGangsDoNotSpanHalls(t *testing.T) {
	w := newWorld(t)
	w.node("n1", "north/air", "g1", 4)
	w.node("n2", "north/oil", "g1", 2)
	c := CapacityOf(w.s.View(), w.s.Effective())
	if err := c.CheckFits(workload.Spec{Gang: workload.Gang{GPUs: 6}}.Default()); err == nil || !strings.Contains(err.Text, "the most that fit together are 4 (g1 of north/air)") {
		t.Errorf("six over two halls: %v", err)
	}
	if err := c.CheckFits(workload.Spec{Gang: workload.Gang{GPUs: 4}}.Default()); err != nil {
		t.Errorf("four in one: %v", err)
	}
}

// TestCapSaysItsFigures: a job that a cap keeps waiting is told what it needs, what is
// left, and what lowers the cap until when.
func TestCapSaysItsFigures(t *testing.T) {
	w := newWorld(t)
	w.node("n1", "north/air", "g1", 8)
	w.set("kind: Override\nname: grid-call\nscope: {site: north}\npower: {to: 1.5kW}\nuntil: 2026-01-15T18:30:00Z\nreason: call from the grid operator\n")
	id := w.submit("wide", 8, "2")
	w.run()
	w.wantJob(id, workload.Queued, workload.CodeCap)
	text := w.s.Jobs.At(id).Reason.Sentence("USD")
	if want := "Power in north is curtailed to 1500 W by grid-call. That lasts until 2026-01-15 18:30:00Z. " +
		"The job needs 2400 W, but only 1500 W are free, enough for 4 GPUs."; text != want {
		t.Errorf("got  %s\nwant %s", text, want)
	}
}
