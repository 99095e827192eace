package supervise

import (
	"strings"
	"time"

	"github.com/sluice-project/sluice/agent/device/health"
	"github.com/sluice-project/sluice/agent/reconcile"
	"github.com/sluice-project/sluice/workload"
)

// Fault is why a device did not deliver. It stays while the device sleeps or starts.
type Fault struct {
	Code string           `json:"code"`
	Text string           `json:"text"`
	At   workload.Instant `json:"at"` // It was found at this time of the node's real clock.
	// Tries counts the restarts and reboots that had not helped by then.
	Tries int `json:"tries,omitempty"`
}

// healedAfter is how long a device must deliver until its fault is cleared.
const healedAfter = time.Minute

// dropOldWarnings removes the miners' faults that older agents kept on the ladder, where nothing would clear them.
func (m *Memory) dropOldWarnings() {
	for uuid, state := range m.Ladder { // Devices are independent, so the order does not matter.
		switch state.Warning {
		case workload.FaultHung, workload.FaultLow, workload.FaultRejected, workload.FaultStale, workload.FaultPoolDown:
			m.Ladder[uuid], _ = health.Step(state, health.Healed{Code: state.Warning}, 0)
		}
	}
}

// Describe returns a driver's device with the health that the leader is to see.
func (s *Supervisor) Describe(d workload.Device) workload.Device {
	ladder := s.memory.Ladder[d.UUID]
	d.Health, d.Code, d.Note = ladder.Verdict(d.Health, d.Code, d.Note)
	d.Symptoms = s.memory.Symptoms[d.UUID]
	fault := s.memory.Faults[d.UUID]
	if w := s.watches[d.ID]; w != nil && w.heat.paused {
		fault = Fault{Code: workload.FaultHot, Text: w.heat.pauseText}
	}
	if w := s.watches[d.ID]; w != nil {
		fault = w.withOutside(fault)
	}
	switch {
	case fault.Code == "":
	case d.Health == workload.Healthy:
		d.Health, d.Code, d.Note = workload.Degraded, fault.Code, fault.Text
	case d.Health == workload.OnProbation, d.Health == workload.Degraded && d.Code == "" && strings.Contains(fault.Text, d.Note):
		d.Code, d.Note = fault.Code, fault.Text
	case d.Health == workload.Degraded && d.Code == "":
		d.Code, d.Note = fault.Code, fault.Text+"; "+d.Note
	case d.Health == workload.Degraded:
		d.Note += "; " + fault.Text
	}
	return d
}

// Step moves a device on the health ladder, for a fault that the node found or the result of a Repair.
func (s *Supervisor) Step(uuid string, e health.Event, now workload.Instant) health.Effect {
	old, listed := s.memory.Ladder[uuid]
	next, effect := health.Step(old, e, now)
	switch {
	case next.Fit():
		delete(s.memory.Ladder, uuid)
		s.Dirty = s.Dirty || listed
	case !next.Same(old):
		put(&s.memory.Ladder, uuid, next)
		s.Dirty = true
	}
	return effect
}

func (s *Supervisor) stepInRound(round *Round, in *Input, e health.Event, now reconcile.Now) {
	if effect := s.Step(in.Device.UUID, e, now.Wall); effect != health.DoNothing {
		round.Repairs = append(round.Repairs, Repair{in.Device, effect})
	}
}

func (s *Supervisor) advanceLadder(round *Round, w *watch, in *Input, now reconcile.Now, boot workload.BootID) {
	if _, listed := s.memory.Ladder[w.uuid]; listed {
		busy := in.Busy || w.run.ID != ""
		s.stepInRound(round, in, health.Looked{Busy: busy, Boot: boot, CanReset: in.CanReset, CanTest: in.CanTest, Cool: w.heat.cool}, now)
	}
}

// release drops a device's faults, figures and waits, once for each release by a person.
func (s *Supervisor) release(round *Round, w *watch, in *Input, now reconcile.Now) {
	w.uuid = in.Device.UUID
	if w.order.Released <= s.memory.Released[w.uuid] {
		return
	}
	put(&s.memory.Released, w.uuid, w.order.Released)
	delete(s.memory.Faults, w.uuid)
	delete(s.memory.Symptoms, w.uuid)
	s.Dirty = true
	s.stepInRound(round, in, health.Released{CanTest: in.CanTest}, now)
	switch {
	case (w.start.hashed || w.outside.Stop.Code != "") && w.previous.Hashrate <= 0 && w.previous.Shortfall.Missing > 0:
		round.Events = append(round.Events, reconcile.Ailing{Run: w.run.ID, Note: "it delivered nothing, and a person has released it"})
	case in.Device.Kind == workload.GPU && in.Outside.Failed.Code == workload.FaultPowerNotSet: // A GPU gets its clocks only when its miner starts.
		round.Events = append(round.Events, reconcile.Ailing{Run: w.run.ID, Note: "it refused its settings, and a person has released it"})
	}
	round.Events = append(round.Events, reconcile.Released{Device: in.Device.ID})
	round.Released = append(round.Released, in.Device)
	*w = watch{uuid: w.uuid, order: w.order, run: w.run, sampled: true}
}

// recordFault stores the cause of a faulty verdict, and clears it once the device delivers. The text stays as
// it was found, because each change enters the cluster's log.
func (s *Supervisor) recordFault(w *watch, in *Input, now reconcile.Now) {
	f := w.finding
	old, listed := s.memory.Faults[w.uuid]
	healed := w.recovery.good.update(now.Boot, f.good) >= healedAfter
	switch {
	case f.code == workload.FaultPoolDown && listed: // An outage must not replace the device's own fault.
	case f.code != "":
		sameStall := old.Code == workload.FaultHung && f.code == workload.FaultNoReading
		if (old.Code != f.code && !sameStall) || old.Tries < w.recovery.tries {
			put(&s.memory.Faults, w.uuid, Fault{f.code, f.text + w.recovery.summary(), now.Wall, w.recovery.tries})
			s.Dirty = true
		}
	case !listed:
	case old.Code == workload.FaultNoReading && w.start.machine && in.Sample.Hashrate > 0, // Its warm-up need not end first.
		healed, old.Code == workload.FaultPoolDown && w.order.Mine == nil,
		in.Device.Kind == workload.GPU && now.Wall.Sub(old.At) >= health.WarnFor: // A GPU that runs jobs may never mine again.
		delete(s.memory.Faults, w.uuid)
		s.Dirty = true
	}
}
