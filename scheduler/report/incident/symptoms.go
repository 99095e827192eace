package incident

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/report/nextstep"
	"github.com/sluice-project/sluice/workload"
)

// symptomRule turns some lasting symptoms into an incident.
type symptomRule struct {
	symptoms workload.Symptoms
	kind     Kind
	code     string
	// faults are the graver forms of the same cause, which have incidents of their own.
	faults   []string
	describe func(*state.Device, workload.Sample) (text, next string)
}

var symptomRules = []symptomRule{
	{workload.SymptomsOfHeat, Hot, "HOT", []string{workload.FaultHot, workload.FaultThermal}, describeHeat},
	{workload.SymptomFanStopped, FanStopped, "FAN_STOPPED", []string{workload.FaultFan}, describeStoppedFan},
	{workload.SymptomRejectedShares, RejectedShares, "REJECTED_SHARES", []string{workload.FaultRejected, workload.FaultStale}, describeRejects},
}

// OfSymptom reports whether the kind concerns devices that work on.
func (k Kind) OfSymptom() bool {
	return slices.ContainsFunc(symptomRules, func(r symptomRule) bool { return r.kind == k })
}

// findSymptoms finds the devices that work on with lasting heat, a stopped fan or many rejected shares. A device may
// have several of these beside a fault, so that none seems to end when another begins.
func (l *list) findSymptoms() {
	var keys []string
	groups := map[string][]faultyDevice{}
	for _, d := range l.Suspects {
		if d.Symptoms == 0 || d.Use.Kind == workload.Offline {
			continue
		}
		for _, rule := range symptomRules {
			if !d.Symptoms.Has(rule.symptoms) {
				continue
			}
			faulty := faultyDevice{d, fault{kind: rule.kind, code: rule.code, step: nextstep.ExplainDevice.On(string(d.ID))}}
			k := l.faultKey(faulty)
			offline := d.Use.Kind == workload.Unknown
			sample := l.sampleOf(*d)
			isOver := hasGone(rule.symptoms, d, sample) // A symptom outlasts the graver fault that has reported it.
			if _, open := l.View.Incident(k); !open && (offline || isOver || rule.reportedAlready(d)) {
				continue
			}
			faulty.text, faulty.next = rule.describe(d, sample)
			if offline { // Ending the incident would tell people that the device has recovered.
				faulty.text, faulty.next = "Its node went offline before this had ended", "bring the node back, or check the device"
			}
			if groups[k] == nil {
				keys = append(keys, k)
			}
			groups[k] = append(groups[k], faulty)
		}
	}
	for _, k := range keys {
		i := l.incidentOf(k, groups[k], nil)
		i.Cost, i.Since = Unpriced, 0 // A hashrate that is lost has its own incident.
		i.Unconfirmed = groups[k][0].Use.Kind == workload.Unknown
		l.add(i)
	}
}

// presentSymptoms returns the heat and the stopped fan that a device shows now, or its lasting ones if the leader has no reading.
func presentSymptoms(d *state.Device, s workload.Sample) workload.Symptoms {
	if s.HeatLimits.Core == 0 || s.MilliC <= 0 {
		return d.Symptoms | s.Symptoms
	}
	return d.Symptoms&workload.SymptomRejectedShares | s.Symptoms
}

// hasGone reports whether a device's latest reading is free of some symptoms. A fan must also be seen to turn.
func hasGone(symptoms workload.Symptoms, d *state.Device, s workload.Sample) bool {
	turns := s.FanRPM > 0 || (s.Vitals != nil && s.Vitals.FanPercent > 0)
	if symptoms == workload.SymptomFanStopped && !turns {
		return false
	}
	return !presentSymptoms(d, s).Has(symptoms)
}

// endsSoon is the next step for a symptom that has gone, as its incident stays open until that has lasted.
const endsSoon = "nothing, if it stays so: the incident then ends by itself"

// reportedAlready reports whether another incident has the symptom's cause.
func (r symptomRule) reportedAlready(d *state.Device) bool {
	poolFails := func(a market.Avoid) bool { return a.Pool != "" && a.Phase != market.Recovered }
	return hasFault(d, r.faults...) || (r.kind == RejectedShares && slices.ContainsFunc(d.Avoids, poolFails))
}

// hasFault reports whether a device has one of some faults. On probation, its code names a fault that is over.
func hasFault(d *state.Device, codes ...string) bool {
	return d.Health != workload.OnProbation && slices.Contains(codes, d.Code)
}

func describeHeat(d *state.Device, s workload.Sample) (text, next string) {
	if hasGone(workload.SymptomsOfHeat, d, s) {
		return withDetail("It was hot, and is below its limit again", coolingText(d, s)), endsSoon
	}
	text = "It is hot"
	if !d.Symptoms.Has(workload.SymptomHotCore) {
		text = "Its memory is hot"
	}
	next = "lower its power limit, or improve its airflow"
	if d.Kind == workload.ASIC {
		next = "lower its power limit, or check its fans, its filters and the intake air"
	}
	return withDetail(text, coolingText(d, s)), next
}

func describeStoppedFan(d *state.Device, s workload.Sample) (text, next string) {
	if hasGone(workload.SymptomFanStopped, d, s) {
		return withDetail("A fan had stopped, and turns again", coolingText(d, s)), endsSoon
	}
	return withDetail("A fan has stopped", coolingText(d, s)), "park it, then check the fan and its cable"
}

const rejectsAdvice = "reduce its overclock, check its network, or use a nearer endpoint of the pool"

func describeRejects(_ *state.Device, s workload.Sample) (text, next string) {
	text = fmt.Sprintf("The pool rejects more than %d %% of its shares", workload.MaxRejectedShares.Of(100, workload.Down))
	if s.Accepted >= 0 && s.Rejected > 0 {
		text += fmt.Sprintf(": %d of %d since its miner started", s.Rejected, s.Accepted+s.Rejected)
	}
	return text, rejectsAdvice
}

// coolingText lists a device's temperatures with their limits, and its fan. A new leader may have no sample yet.
func coolingText(d *state.Device, s workload.Sample) string {
	var parts []string
	if s.MilliC > 0 {
		parts = append(parts, celsius(s.MilliC)+limitsText(s.HeatLimits.Core, s.HeatLimits.Stop))
	}
	if v := s.Vitals; v != nil && v.MemoryMilliC > 0 && d.Symptoms.Has(workload.SymptomHotMemory) {
		parts = append(parts, "memory "+celsius(v.MemoryMilliC)+limitsText(s.HeatLimits.Memory, 0))
	}
	if v := s.Vitals; v != nil && v.FanPercent >= 0 {
		parts = append(parts, fmt.Sprintf("fan %d %%", v.FanPercent))
	}
	if s.FanRPM > 0 && !d.Symptoms.Has(workload.SymptomFanStopped) {
		parts = append(parts, fmt.Sprintf("fan %d rpm", s.FanRPM))
	}
	return strings.Join(parts, ", ")
}

func limitsText(hot, stop int64) string {
	switch {
	case hot == 0:
		return ""
	case stop == 0:
		return " (limit " + celsius(hot) + ")"
	}
	return " (limit " + celsius(hot) + ", stops at " + celsius(stop) + ")"
}

// celsius rounds down, so that a temperature below a limit never reads as that limit.
func celsius(milliC int64) string { return fmt.Sprintf("%d °C", milliC/1000) }

func withDetail(text, detail string) string {
	if detail == "" {
		return text
	}
	return text + ": " + detail
}

// heatSummary gives the temperature that is too high.
func heatSummary(d *state.Device, s workload.Sample) string {
	what, milliC := "hot", s.MilliC
	if !d.Symptoms.Has(workload.SymptomHotCore) {
		what, milliC = "memory hot", cmp.Or(s.Vitals, &workload.Vitals{}).MemoryMilliC
	}
	if !presentSymptoms(d, s).Has(workload.SymptomsOfHeat) {
		what = "cooling down"
	}
	if milliC <= 0 {
		return what
	}
	return what + ": " + celsius(milliC)
}
