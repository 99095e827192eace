package replay

import (
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
)

// Source is one cause of the gain over WithoutSluice.
type Source string

const (
	SourceGPUMining Source = "idle_gpus"  // GPUs mine while no job needs them.
	SourceDearHours Source = "dear_hours" // Jobs avoid dear hours, and miners skip starts that do not pay.
	SourceQuota     Source = "quota"      // The quota goes to the best hours of its whole period.
	SourcePeaks     Source = "peaks"      // The draw follows prices and jobs under a demand charge, and no timer.
	SourceGridPay   Source = "grid_pay"   // The site takes up the grid's offers.
	SourceTargets   Source = "targets"    // The fleet keeps the policy's targets, which costs money.

	SourceSharedPower Source = "shared_power" // ASICs use the power that idle GPUs leave under a cap.
)

// Step measures a source: its gain is the net of After less the net of Before. Both are the same strategy if the
// scene has nothing that the source could act on.
type Step struct {
	Source        Source
	Before, After Strategy
}

// Steps leads from WithoutSluice to Sluice, one source at a time, so that their gains add up to the whole gain
// exactly. A gain that needs two sources counts for the later one.
//
// Shared power is switched on first, so that GPUs get no credit for mining with power that ASICs could use. It is
// listed last, and only where it applies, as scripts read the other sources by position.
func (s Scene) Steps() []Step {
	var quota, offers bool
	for d := range s.Policy.All() {
		quota = quota || (d.Site != nil && d.Site.EnergyQuota != nil)
		offers = offers || (d.Kind == config.KindCalendar && d.Calendar.Offer != nil)
	}
	ladder := []struct {
		source  Source
		after   Strategy
		applies bool
	}{
		{SourceGPUMining, withGPUMining, s.GPUsMine()},
		{SourceDearHours, withDearHours, true},
		{SourceQuota, withQuota, quota},
		{SourcePeaks, withPeaks, s.hasDemandCharge()},
		{SourceGridPay, withOffers, offers},
		{SourceTargets, Sluice, true},
	}
	if !s.HasTargets() {
		ladder = ladder[:len(ladder)-1]
	}
	for i := len(ladder) - 1; i >= 0; i-- {
		ladder[i].after = Sluice // No later ability changes anything.
		if ladder[i].applies {
			break
		}
	}
	var steps []Step
	before, shared := WithoutSluice, s.sharesCap()
	if shared {
		before = withSharedPower
	}
	for _, rung := range ladder {
		step := Step{Source: rung.source, Before: before, After: before}
		if rung.applies {
			step.After = rung.after
		}
		steps = append(steps, step)
		before = step.After
	}
	if shared {
		steps = append(steps, Step{Source: SourceSharedPower, Before: WithoutSluice, After: withSharedPower})
	}
	return steps
}

// HoursAYear is the length of the year to which a gain is scaled.
const HoursAYear = 8760

// PerYear scales an amount of some hours to a year.
func PerYear(amount workload.Money, hours int) workload.Money {
	return workload.Money(workload.MulDiv(int64(amount), HoursAYear, int64(max(hours, 1)), workload.Down))
}
