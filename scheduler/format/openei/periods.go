package openei

import (
	"fmt"
	"math"
	"slices"

	"github.com/sluice-project/sluice/scheduler/model/config"
)

const (
	maxPeriods = 200
	maxTiers   = 32
	unlimited  = 1e11 // Programs write a huge bound, such as 1e38, for none.
)

// period is a list of tiers with the hours in which they apply.
type period struct {
	value
	name     string
	tiers    []tier
	schedule schedule
}

// tier is a price up to a bound. Only a period's last tier has no bound, which a max of 0 stands for.
type tier struct {
	value
	micro int64
	max   float64
	unit  value
}

// readPeriods reads a rate structure. It numbers the periods' names from 1.
func (c *converter) readPeriods(structure value, name string) (periods []period) {
	entries := c.list(structure, 0, maxPeriods)
	for i, entry := range entries {
		if wrapper := parseObject(entry); wrapper["tiers"].raw != nil {
			c.checkConflicts(wrapper)
			entry = wrapper.take("tiers")
			c.noteRest(wrapper)
		}
		p := period{value: entry, name: name, tiers: c.readTiers(structure.path, entry)}
		if len(entries) > 1 {
			p.name = fmt.Sprintf("%s %d", name, i+1)
		}
		periods = append(periods, p)
	}
	return periods
}

func (c *converter) readTiers(structure string, list value) (tiers []tier) {
	entries := c.list(list, 1, maxTiers)
	for i, entry := range entries {
		if i > 0 && tiers[i-1].max == 0 {
			c.fail(entry, "is never reached, because the tier before has no max above 0")
		}
		fields := parseObject(entry)
		if fields == nil {
			c.fail(entry, `is not a tier such as {"rate": 0.07}`)
		}
		c.checkConflicts(fields)
		rate, bound := fields.take("rate"), fields.take("max")
		if rate.raw == nil {
			c.note(Assumed, entry.path, "has no rate, so that counts as 0")
		}
		t := tier{value: entry, unit: fields.take("unit")}
		t.micro = c.money(structure, rate, fields.take("adj"))
		t.max = c.number(bound, 0, math.Inf(1))
		if t.max >= unlimited {
			t.max = 0
		}
		if i == len(entries)-1 && t.max != 0 {
			c.note(Assumed, bound.path, "the last tier's price also applies above %s", bound.excerpt())
			t.max = 0
		}
		c.noteRest(fields)
		tiers = append(tiers, t)
	}
	return tiers
}

// scheduled removes the periods that have no hours.
func (c *converter) scheduled(periods []period) (used []period) {
	for _, p := range periods {
		if p.schedule.months() != 0 {
			used = append(used, p)
		} else if slices.ContainsFunc(p.tiers, func(t tier) bool { return t.micro != 0 }) {
			c.note(Omitted, p.path, "a period that no schedule names (%s)", p.excerpt())
		}
	}
	return used
}

// tierCharges returns one charge for each tier of a period.
func (c *converter) tierCharges(p period, unit string, bound func(tier) config.Threshold) (charges []config.Charge) {
	var above *config.Threshold
	for i, t := range p.tiers {
		charge := config.Charge{Name: p.name, Price: c.price(t.micro, unit), When: p.schedule.when(), Above: above}
		if len(p.tiers) > 1 {
			charge.Name += fmt.Sprintf(" tier %d", i+1)
		}
		upTo := bound(t)
		if t.max != 0 {
			charge.UpTo = &upTo
			if above != nil && above.Unit == upTo.Unit && above.Amount >= upTo.Amount {
				c.fail(t.value, "ends at %s, but the tier before ends at %s: each max counts from zero", upTo, above)
			}
		}
		above = charge.UpTo
		charges = append(charges, charge)
	}
	return charges
}
