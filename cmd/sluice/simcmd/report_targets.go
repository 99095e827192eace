package simcmd

import (
	"fmt"
	"strings"

	"github.com/sluice-project/sluice/scheduler/replay"
	"github.com/sluice-project/sluice/scheduler/report/targets"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/display"
)

// targetNotes says which share each target reached under Sluice.
func (c *comparison) targetNotes() (notes []string) {
	trace := c.outcomes[replay.Sluice].Trace
	if trace == nil {
		return nil
	}
	for _, t := range trace.TargetOutcomes(workload.Window{From: c.From, Until: c.Until}) {
		terms := t.Last.Terms
		note := fmt.Sprintf("target %s (%s) averaged %s, and ended at %s", t.Name, targets.Goal(terms.Bounds, terms.Per),
			workload.ShareInWords(t.Mean), targets.Count(terms, t.Last.Amount, t.Last.Total))
		if t.Missed > 0 {
			note += fmt.Sprintf(". It was missed for %s. %s", display.Duration(t.Missed), strings.TrimSuffix(targets.Causes(t.Limit), "."))
		}
		notes = append(notes, note)
	}
	return notes
}
