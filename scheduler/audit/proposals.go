package audit

import (
	"fmt"
	"strconv"

	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

// proposals tells of changes of policy that take a second person. That such a change is in
// force, its documents tell.
func proposals(s *state.State, c state.Command) func(state.Result) []Entry {
	if c.Proposed != nil {
		var fields []Field
		for _, d := range c.Proposed.Changes {
			if len(d.Fields) == 0 {
				fields = append(fields, Field{Name: d.Key.String(), After: opWords[d.Op]})
			}
			for _, f := range d.Fields {
				fields = append(fields, Field{d.Key.String() + " " + f.Path, f.Old, f.New})
			}
		}
		if c.Proposed.Foreseen != nil {
			fields = append(fields, foreseen(*c.Proposed.Foreseen)...)
		}
		return func(state.Result) []Entry {
			return one("proposed", "change", strconv.FormatUint(s.Index, 10), c.Proposed.Comment, fields...)
		}
	}
	p, _ := s.Proposal(c.Judged.ID)
	what := "rejected"
	switch {
	case c.Judged.Stored:
		return told(nil)
	case c.Judged.Approve:
		what = "approved"
	case c.Actor == p.By:
		what = "withdrawn"
	}
	return told(one(what, "change", strconv.FormatUint(c.Judged.ID, 10), c.Judged.Why, Field{Name: "proposed by", After: p.By}))
}

// foreseen says what a change was to do by its preview.
func foreseen(f config.Foreseen) []Field {
	cost := workload.Decimal(f.Cost, 2) + " " + f.Currency + "/h"
	if f.Unclear {
		cost = "too small to measure"
	}
	moves := fmt.Sprintf("%d devices", f.Devices)
	if f.Devices == 1 {
		moves = "1 device"
	}
	return []Field{{Name: "moves (foreseen)", After: moves}, {Name: "costs (foreseen)", After: cost}}
}
