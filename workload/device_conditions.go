package workload

import (
	"cmp"
	"slices"
	"strings"
)

// DeviceCondition is one thing that is wrong with a device. The source that sets it also clears it, and never touches
// the condition of another source.
type DeviceCondition struct {
	// Code selects the condition's row in ConditionRules. A device has each code at most once.
	Code    string `json:"code"`
	Message string `json:"message,omitempty"`
	// Health is the effect on work. It is the row's, until recovery quarantines the device or puts it on probation.
	Health Health `json:"health"`
	// Since is the start by the real clock. A source without a record leaves it 0, and the log enters the time.
	Since Instant `json:"since,omitempty"`
	// PoolUser is the user that Sluice has taken out of the machine's pools. Only FaultUndone has one.
	PoolUser string `json:"pool_user,omitempty"`
}

// NewCondition returns a condition with the effect that its code has.
func NewCondition(code, message string) DeviceCondition {
	return DeviceCondition{Code: code, Message: message, Health: RuleOf(code).Effect}
}

// Rule returns the condition's row.
func (c DeviceCondition) Rule() *ConditionRule { return RuleOf(c.Code) }

// Stops reports whether the condition leaves its device without any output.
func (c DeviceCondition) Stops() bool {
	return !c.Health.Usable() || (c.Rule().Stops && c.Health != OnProbation)
}

// Conditions lists the open conditions of a device, those with the gravest effect first. A list is never edited in
// place, because copies of a Device share it.
type Conditions []DeviceCondition

// Has reports whether any of the codes is open. A condition on probation is over, and does not count.
func (list Conditions) Has(codes ...string) bool {
	return slices.ContainsFunc(list, func(c DeviceCondition) bool { return c.Health != OnProbation && slices.Contains(codes, c.Code) })
}

// Find returns the condition with a code.
func (list Conditions) Find(code string) (DeviceCondition, bool) {
	if at := slices.IndexFunc(list, func(c DeviceCondition) bool { return c.Code == code }); at >= 0 {
		return list[at], true
	}
	return DeviceCondition{}, false
}

// With returns the list with further conditions. Each replaces the one with its code.
func (list Conditions) With(more ...DeviceCondition) Conditions {
	if len(more) == 0 {
		return list
	}
	for _, c := range more {
		list = append(list.Without(c.Code), c)
	}
	slices.SortFunc(list, compareConditions)
	return list
}

// Without returns a new list that lacks some codes. It is nil if nothing is left.
func (list Conditions) Without(codes ...string) (rest Conditions) {
	for _, c := range list {
		if !slices.Contains(codes, c.Code) {
			rest = append(rest, c)
		}
	}
	return rest
}

// listOrder puts a fault before a probation, whose fault is over.
var listOrder = []Health{InQuarantine, Failing, Degraded, OnProbation, Healthy}

func compareConditions(a, b DeviceCondition) int {
	return cmp.Or(slices.Index(listOrder, a.Health)-slices.Index(listOrder, b.Health), ruleIndex(a.Code)-ruleIndex(b.Code), cmp.Compare(a.Code, b.Code))
}

// Health returns the gravest effect on work.
func (list Conditions) Health() Health {
	for _, health := range []Health{InQuarantine, Failing, OnProbation, Degraded} {
		if slices.ContainsFunc(list, func(c DeviceCondition) bool { return c.Health == health }) {
			return health
		}
	}
	return Healthy
}

// CauseOf returns the condition of the list that explains c, by c's row.
func (list Conditions) CauseOf(c DeviceCondition) (DeviceCondition, bool) {
	for _, other := range list {
		if other.Code != c.Code && explains(other, c) {
			return other, true
		}
	}
	return DeviceCondition{}, false
}

func explains(cause, c DeviceCondition) bool {
	switch {
	case c.Health == OnProbation && cause.Health == InQuarantine:
		return true // The probation follows the quarantine.
	case (c.Health == OnProbation) != (cause.Health == OnProbation):
		return false
	}
	return slices.ContainsFunc(c.Rule().Causes, func(code string) bool {
		switch code {
		case AnyOutOfService:
			return !cause.Health.Usable()
		case AnyFatalXid:
			return cause.Rule().Code == FaultXid && cause.Health != Degraded
		case AnyStop:
			return cause.Stops()
		}
		return code == cause.Code
	})
}

// Dated returns the list with a start for each condition that has none: the start that it had before, or else now.
func (list Conditions) Dated(before Conditions, now Instant) Conditions {
	dated := slices.Clone(list)
	for i, c := range dated {
		earlier, _ := before.Find(c.Code)
		dated[i].Since = cmp.Or(c.Since, earlier.Since, now)
	}
	return dated
}

// Summary returns the list as one health, code and note, which is the form that released programs read.
func (list Conditions) Summary() (health Health, code, note string) {
	var notes []string
	for _, c := range list {
		if _, explained := list.CauseOf(c); explained || c.Health == Healthy {
			continue
		}
		if notes == nil {
			code = ReleasedCode(c.Code)
		}
		notes = append(notes, c.Message)
	}
	return list.Health(), code, strings.Join(notes, "; ")
}

// OpenConditions returns the device's conditions, whatever the version of its agent or of its cluster.
func (d *Device) OpenConditions() Conditions {
	if d.Conditions != nil {
		return d.Conditions
	}
	return releasedConditions(d)
}

// HasCondition reports whether the device has any of the codes, as Conditions.Has does.
func (d *Device) HasCondition(codes ...string) bool { return d.OpenConditions().Has(codes...) }

// Faults returns the conditions that need a remedy. A GPU whose MIG instances work in its place takes no work, and
// has no fault.
func (d *Device) Faults() Conditions { return d.OpenConditions().Without(FaultPartitioned) }

// FaultSummary returns the health and the code of the device's Faults.
func (d *Device) FaultSummary() (health Health, code string) {
	if !d.HasCondition(FaultPartitioned) {
		return d.Health, d.Code
	}
	health, code, _ = d.Faults().Summary()
	return health, code
}

// SetCondition opens a condition with the effect that its code has.
func (d *Device) SetCondition(code, message string) { d.AddConditions(NewCondition(code, message)) }

// AddConditions opens some conditions.
func (d *Device) AddConditions(more ...DeviceCondition) {
	if len(more) > 0 {
		d.ReplaceConditions(d.OpenConditions().With(more...))
	}
}

// ReplaceConditions gives the device a list, and derives Health, Code, Note and Symptoms from it.
func (d *Device) ReplaceConditions(list Conditions) {
	health, code, note := list.Summary()
	if health != Healthy || d.Health != Healthy { // A healthy device keeps its driver's remark.
		d.Note = note
	}
	d.Conditions = list
	d.Health = health
	d.Code = code
	d.Symptoms = 0
	for _, c := range list {
		d.Symptoms |= c.Rule().Symptom
	}
}

// Slow reports whether a usable GPU would hold up a gang, or put its work at risk.
func (d Device) Slow() bool {
	return d.Health.Usable() && slices.ContainsFunc(d.OpenConditions(), func(c DeviceCondition) bool { return c.Rule().Slows })
}
