package state

import (
	"slices"

	"github.com/sluice-project/sluice/workload"
)

// Shadow holds the daily results of the second policy and of the policy in force. As a command it
// carries the days that the leader has just replayed.
type Shadow struct {
	// Of is a digest of the Shadow document. Another document begins another record.
	Of    string           `json:"of"`
	From  workload.Instant `json:"from"`
	Until workload.Instant `json:"until"`
	Days  []ShadowDay      `json:"days,omitempty"`
	// Problem says why the hours from Until on could not be decided.
	Problem string `json:"problem,omitempty"`
}

// ShadowDay is one day under both policies.
type ShadowDay struct {
	InForce PlayedDay `json:"in_force"`
	Second  PlayedDay `json:"second"`
}

// PlayedDay is one day of a replay.
type PlayedDay struct {
	At        workload.Instant `json:"at"`
	Revenue   workload.Money   `json:"revenue"`
	Cost      workload.Money   `json:"energy"` // It includes the day's share of demand and fixed charges.
	WattHours int64            `json:"wh"`
	Unpriced  int64            `json:"unpriced,omitempty"`  // It counts hours.
	Estimated bool             `json:"estimated,omitempty"` // Some energy prices are estimates.
	Binds     map[string]int64 `json:"binds,omitempty"`     // It counts the hours in which each limit was binding.
}

// Totals converts a stored day. It keeps only the last lines, so only those can be read.
func (d PlayedDay) Totals() workload.Totals[workload.Money] {
	return workload.Totals[workload.Money]{Gross: d.Revenue, Energy: d.Cost}
}

// shadowDaysKept bounds the record.
const shadowDaysKept = 366

// applyShadow replaces the days of the record from the first new one on.
func (s *State) applyShadow(c Shadow) Result {
	if old := s.Shadow; old != nil && old.Of == c.Of {
		if c.Until < old.Until { // The command comes from a deposed leader.
			return refuse(workload.Errorf(workload.Conflict, "the record of the trial policy (Shadow) already has newer hours"))
		}
		kept := slices.DeleteFunc(slices.Clone(old.Days), func(d ShadowDay) bool { return len(c.Days) > 0 && d.InForce.At >= c.Days[0].InForce.At })
		c.Days = append(kept, c.Days...)
	}
	c.Days = c.Days[max(len(c.Days)-shadowDaysKept, 0):]
	s.Shadow = &c
	return Result{}
}
