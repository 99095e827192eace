package faultsim

import (
	"math"
	"slices"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/decision/power"
	"github.com/sluice-project/sluice/scheduler/report/incident"
	"github.com/sluice-project/sluice/workload"
)

// checkOwners runs the judges of a hall with filled nodes.
func (w *world) checkOwners() {
	if !slices.ContainsFunc(w.nodes, func(n *node) bool { return n.owner != nil }) {
		return
	}
	w.checkFilled()
	if w.leader != nil {
		w.checkOwnersShare()
		w.checkOwnersIncidents()
		w.checkDeparted()
	}
}

// checkFilled judges what runs on the filled nodes. It needs no leader.
func (w *world) checkFilled() {
	for _, m := range w.machines() {
		o, id := m.n.owner, string(m.device.ID)
		switch {
		case o == nil:
		case m.record().Assigned.Kind == workload.Training:
			w.fail(ruleFills, "%s is granted to job %d, want no job", id, m.record().Assigned.Job)
		case m.busy() && (m.allocated > 0 || o.cordoned || o.unreadable):
			w.doubt(ruleFills, id, judgeEvery, "mines: allocated %t, cordoned %t, unreadable %t", m.allocated > 0, o.cordoned, o.unreadable)
		case m.device.Foreign != "" && m.n.up && m.allocated == 0 && !o.cordoned && !o.unreadable:
			w.doubt(ruleWorks, id, renterLinger+2*judgeEvery, "is left to %s, want it free", m.device.Foreign)
		}
	}
}

// checkOwnersShare compares the AI share of the status and of each target with the truth, in a hall of GPUs.
func (w *world) checkOwnersShare() {
	if slices.ContainsFunc(w.nodes, func(n *node) bool { return !n.inTouch() || (n.owner != nil && n.owner.unreadable) }) {
		return
	}
	working := slices.DeleteFunc(w.machines(), func(m *machine) bool { return m.allocated == 0 && !m.trains() })
	want := int64(len(working)) * int64(workload.One) / int64(len(w.machines()))
	status, err := w.leader.operator.GetStatus(asAdmin, &sluicev1.GetStatusRequest{})
	must(err)
	if status.AiSharePpm != want {
		w.doubt(ruleShare, "the status", alarmTimeout, "has %d ppm, want %d", status.AiSharePpm, want)
	}
	for _, t := range status.Targets {
		if t.ActualPpm != want {
			w.doubt(ruleShare, "target "+t.Name, alarmTimeout, "has %d ppm, want %d", t.ActualPpm, want)
		}
	}
}

// checkOwnersIncidents asks for an incident while a cap is broken, and for none about the owner's work itself.
func (w *world) checkOwnersIncidents() {
	open := w.leader.operator.Incidents(asAdmin)
	has := func(kind incident.Kind) bool {
		return slices.ContainsFunc(open, func(i incident.Incident) bool { return i.Kind == kind })
	}
	if has(incident.Foreign) {
		w.doubt(ruleFalseAlarm, "the owner's work", judgeEvery, "has an incident, want none")
	}
	for _, l := range w.limits {
		if l.caps() && w.drawUnder(l) > w.allowed(l)*(1+sensorError) && !has(incident.OverCap) {
			w.doubt(ruleAlarm, l.name, 2*alarmTimeout, "is broken, and got no incident")
		}
	}
}

// checkDeparted judges the nodes that their owner has drained and switched off.
func (w *world) checkDeparted() {
	for _, n := range w.nodes {
		if n.owner == nil || n.owner.left == 0 {
			continue
		}
		id, away := string(n.id), w.now-n.owner.left
		for _, i := range w.leader.operator.Incidents(asAdmin) {
			if i.Node == n.id {
				w.fail(ruleFalseAlarm, "%s has left after a drain: got the incident %s, want none", id, i.Key)
			}
		}
		if listed, want := w.state.Nodes.Has(n.id), away < time.Hour; listed != want {
			w.doubt(ruleFills, id, valueIf(want, 0, alarmTimeout), "has been away for %s: got listed %t, want %t", away, listed, want)
		}
		for _, m := range n.machines {
			d := w.state.Devices.Ref(m.device.ID)
			if d == nil {
				continue
			}
			rating := w.state.Rate(w.state.Policy, d)
			if got, want := power.Of(d, rating, power.Ordered, w.state.At).Total(), rating.Rest()+rating.NodeIdle(); got != want {
				w.doubt(ruleFills, string(d.ID), alarmTimeout, "has left after a drain: caps count %d W, want its idle %d W", got, want)
			}
		}
	}
}

// ownersBill is the truth about the owner's work. The books may have or lack what no agent could read.
type ownersBill struct {
	seen, unseen sums
	price        float64 // USD a GPU-hour
}

func (b *ownersBill) count(w *world) {
	for _, m := range w.machines() {
		switch {
		case m.n.owner == nil:
		case !m.n.up || m.n.owner.unreadable:
			b.unseen = b.unseen.plus(sums{earned: b.price, kWh: m.most() / 1000}, countEvery.Hours())
		case m.allocated > 0:
			b.seen = b.seen.plus(sums{earned: b.price, kWh: m.allocated / 1000}, countEvery.Hours())
		}
	}
}

// check compares the lines of the owner's tenant.
func (b *ownersBill) check(w *world) {
	w.advanceBooks()
	var got sums
	for _, h := range w.state.Book.HoursSince(0) {
		for _, l := range h.Lines {
			if l.Use == workload.Training && l.Tenant == "slurm" {
				got = got.plus(sums{earned: float64(l.Revenue) / 1e6, kWh: float64(l.WattMillis) / 3.6e9}, 1)
			}
		}
	}
	compare := func(what string, got, seen, unseen, leeway float64) {
		if math.Max(seen-got, got-seen-unseen) > leeway*seen {
			w.fail(ruleMoney, "the owner's %s: the books have %.4f, want %.4f and up to %.4f more", what, got, seen, unseen)
		}
	}
	compare("pay", got.earned, b.seen.earned, b.unseen.earned, 0.02)
	compare("kWh", got.kWh, b.seen.kWh, b.unseen.kWh, booksError)
}
