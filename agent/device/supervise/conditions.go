package supervise

import (
	"slices"
	"time"

	"github.com/sluice-project/sluice/agent/device/health"
	"github.com/sluice-project/sluice/agent/reconcile"
	"github.com/sluice-project/sluice/workload"
)

// Fault is a condition that the supervisor has found in a device's samples. It stays while the device sleeps or starts.
type Fault struct {
	Code string           `json:"code"`
	Text string           `json:"text"`
	At   workload.Instant `json:"at"` // It was found at this time of the node's real clock.
	// Tries counts the restarts and reboots that had not helped by then.
	Tries int `json:"tries,omitempty"`
}

// healedAfter is how long the samples must disprove a fault until it ends.
const healedAfter = time.Minute

// upgrade turns the one fault and the symptoms of a released agent's record into conditions.
func (m *Memory) upgrade() {
	for uuid, fault := range m.ReleasedFaults { // Devices are independent, so the order does not matter.
		put(&m.Faults, uuid, []Fault{fault})
	}
	for uuid, symptoms := range m.ReleasedSymptoms {
		for _, code := range symptomCodes {
			if symptoms.Has(workload.RuleOf(code).Symptom) {
				put(&m.Faults, uuid, append(m.Faults[uuid], Fault{Code: code}))
			}
		}
	}
	m.ReleasedFaults = nil
	m.ReleasedSymptoms = nil
}

// Describe returns a driver's device with the conditions that the supervisor knows of.
func (s *Supervisor) Describe(d workload.Device) workload.Device {
	var found []workload.DeviceCondition
	for _, f := range s.memory.Faults[d.UUID] {
		c := workload.NewCondition(f.Code, f.Text)
		c.Since = f.At
		found = append(found, c)
	}
	if w := s.watches[d.ID]; w != nil {
		found = append(found, w.outsideConditions()...)
		if w.heat.paused {
			found = append(found, workload.NewCondition(workload.FaultHot, w.heat.pauseText))
		}
	}
	d.AddConditions(found...)
	return s.memory.Ladder[d.UUID].Describe(d)
}

func (s *Supervisor) hasFault(w *watch, code string) bool {
	return slices.ContainsFunc(s.memory.Faults[w.uuid], func(f Fault) bool { return f.Code == code })
}

// openFault records a fault. Its text changes only after a further try, because each change enters the cluster's log.
func (s *Supervisor) openFault(w *watch, next Fault) {
	list := s.memory.Faults[w.uuid]
	switch at := slices.IndexFunc(list, func(f Fault) bool { return f.Code == next.Code }); {
	case at < 0:
		put(&s.memory.Faults, w.uuid, append(list, next))
	case list[at].Tries < next.Tries:
		next.At = list[at].At
		list[at] = next
	default:
		return
	}
	s.Dirty = true
}

func (s *Supervisor) endFault(w *watch, code string) {
	if !s.hasFault(w, code) {
		return
	}
	s.memory.Faults[w.uuid] = slices.DeleteFunc(slices.Clone(s.memory.Faults[w.uuid]), func(f Fault) bool { return f.Code == code })
	if len(s.memory.Faults[w.uuid]) == 0 {
		delete(s.memory.Faults, w.uuid)
	}
	delete(w.disproved, code)
	s.Dirty = true
}

// recordFaults opens the faults that a sample shows, and ends each of the others on its own evidence.
func (s *Supervisor) recordFaults(w *watch, in *Input, sample *workload.Sample, now reconcile.Now) {
	w.recovery.good.update(now.Boot, w.finding.good)
	shown := w.shownFaults(in)
	for _, f := range shown {
		if f.code == workload.FaultNoReading && s.hasFault(w, workload.FaultHung) {
			continue // A stalled miner may alternate between no rate and 0.
		}
		next := Fault{Code: f.code, Text: f.text, At: now.Wall}
		if workload.RuleOf(f.code).Remedy != workload.RemedyNone {
			next.Text += w.recovery.summary()
			next.Tries = w.recovery.tries
		}
		s.openFault(w, next)
	}
	for _, f := range s.memory.Faults[w.uuid] {
		isShown := slices.ContainsFunc(shown, func(other finding) bool { return other.code == f.Code })
		isShown = isShown || sample.Symptoms.Has(workload.RuleOf(f.Code).Symptom)
		if s.hasEnded(w, in, f, isShown, now) {
			s.endFault(w, f.Code)
		}
	}
}

// shownFaults lists the faults that the last sample has shown.
func (w *watch) shownFaults(in *Input) []finding {
	shown := slices.DeleteFunc(w.faults(), func(f finding) bool {
		return f.code == workload.FaultHot && w.run.Mine != nil // The ladder has this stop; see coolAfterStop.
	})
	if c, stalled := in.Device.Conditions.Find(workload.FaultFanStalled); stalled { // The driver sees it only while the machine hashes.
		shown = append(shown, finding{code: c.Code, text: c.Message})
	}
	return shown
}

// hasEnded reports whether a recorded fault is over.
func (s *Supervisor) hasEnded(w *watch, in *Input, f Fault, isShown bool, now reconcile.Now) bool {
	clock := w.disproved[f.Code]
	disprovedFor := clock.update(now.Boot, !isShown && w.disproves(f.Code, in))
	put(&w.disproved, f.Code, clock)
	isHeat := workload.RuleOf(f.Code).Symptom.Has(workload.SymptomsOfHeat)
	switch {
	case isShown:
		return false
	case f.Code == workload.FaultPoolDown && w.order.Mine == nil:
		return true // It needs no pool.
	case f.Code == workload.FaultNoReading && (w.finding.code == workload.FaultHung || (w.start.machine && in.Sample.Hashrate > 0)):
		return true // There is a reading, and a machine's warm-up need not end first.
	case f.Code == workload.FaultNoReading && w.finding.code == workload.FaultPoolDown && in.Device.Slots == workload.BlankSlots:
		return true // It answers again, and has no rate because it has no pools.
	case in.Device.Kind == workload.GPU && !w.start.active && !isHeat && now.Wall.Sub(f.At) >= health.WarnFor:
		return true // A GPU that runs jobs may never mine again.
	}
	return disprovedFor >= healedAfter
}

// disproves reports whether the last sample is evidence against a fault. Only a device that should mine gives any, so
// a sleep ends no fault. checkSymptoms ends the symptoms.
func (w *watch) disproves(code string, in *Input) bool {
	switch code {
	case workload.FaultHung, workload.FaultNoReading, workload.FaultPoolDown, workload.FaultHot, workload.FaultFanStalled:
		return w.finding.works
	case workload.FaultFan:
		fansTurn := in.Sample.FanRPM > 0 && in.Sample.FanFault == "" && in.Outside.Stop.Code == ""
		return w.finding.works || (fansTurn && w.finding.code == workload.FaultHung)
	case workload.FaultBoard:
		return w.finding.works && w.output.verdict != workload.VerdictStarting && in.Sample.BoardFault == ""
	case workload.FaultLow:
		return w.finding.works && (w.output.good || w.finding.good)
	case workload.FaultRejected, workload.FaultStale:
		return w.finding.works && w.start.shares.areAccepted()
	}
	return false
}
