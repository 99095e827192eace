package api

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// rampSentence names the ramp of the policy for which an empty device waits; "" where it waits for none.
func rampSentence(v *state.View, d state.Device) string {
	ramps := slices.DeleteFunc(v.Policy.Site(d.Site).Ramps(d.Site), func(r config.Ramp) bool { return !r.Covers(d.Hall, d.Rack) })
	if len(ramps) == 0 || d.Use.Kind != workload.Draining || d.Busy || d.Failures > 0 {
		return ""
	}
	slowest := slices.MinFunc(ramps, func(a, b config.Ramp) int { return cmp.Compare(a.Limit, b.Limit) })
	turn := fmt.Sprintf("waits for its turn: the ramp of %s allows %s a minute.", slowest.Name, workload.FormatWatts(slowest.Limit))
	switch {
	case d.Assigned.Kind == workload.Mining && len(v.Lines[d.Site].Waiting) > 0:
		return " It " + turn + " Jobs start first."
	case d.Assigned.Kind == workload.Mining:
		return " It " + turn
	case d.Assigned.Kind == workload.Training && v.Jobs.At(d.Assigned.Job).Reason.Code == workload.CodeRamp:
		return " Its job " + turn
	}
	return ""
}
