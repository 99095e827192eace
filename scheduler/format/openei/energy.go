package openei

import (
	"slices"
	"strings"

	"github.com/sluice-project/sluice/scheduler/model/config"
)

const perKW = "Wh/kW"

// energyUnits maps the units of a tier's bound to those of a config.Threshold.
var energyUnits = map[string]string{"": "Wh", "kwh": "Wh", "kwh daily": "Wh/day", "kwh/kw": perKW, "kwh/kva": perKW, "kwh/hp": perKW}

func (c *converter) energyCharges() (charges []config.Charge) {
	structure := c.fields.take("energyratestructure")
	periods := c.readPeriods(structure, "energy")
	c.readHours("energy", periods)
	periods = c.scheduled(periods)
	for _, p := range periods {
		tiers := c.tierCharges(p, "kWh", c.energyBound)
		c.nestTiers(p, tiers)
		basis := c.tierBasis(structure.path, p, periods)
		for _, charge := range tiers {
			charge.Of = basis
			if isPerKW(charge.Above) || isPerKW(charge.UpTo) {
				charge.Peak = c.interval()
				if c.hasRatchet {
					c.note(Assumed, structure.path, "tiers in kWh/kW count the month's own peak, without the ratchet")
				}
			}
			charges = append(charges, charge)
		}
	}
	return charges
}

func isPerKW(bound *config.Threshold) bool { return bound != nil && bound.Unit == perKW }

func (c *converter) energyBound(t tier) config.Threshold {
	written := strings.ToLower(t.unit.text())
	unit, known := energyUnits[written]
	if !known && (t.max != 0 || !strings.HasPrefix(written, "kwh")) {
		c.fail(t.unit, "%q cannot be represented; the units are kWh, kWh daily, kWh/kW, kWh/kVA and kWh/hp", t.unit.excerpt())
	}
	kWh := t.max
	if unit == perKW && t.max != 0 {
		kWh /= c.kilowatts(t.unit, strings.TrimPrefix(written, "kwh/"))
	}
	return config.Threshold{Amount: round(kWh * 1000), Unit: unit}
}

// nestTiers handles bounds in kWh that are followed by bounds in kWh/kW. Their order depends on the month's
// peak, so plain tiers could overlap. The first tiers become steps inside the first block of kWh/kW: each
// lasts to the block's end, and adds the difference to the price before it.
func (c *converter) nestTiers(p period, tiers []config.Charge) {
	block := 0
	for i, t := range tiers {
		if t.Above == nil || t.UpTo == nil || t.Above.Unit == t.UpTo.Unit {
			continue
		}
		if !isPerKW(t.UpTo) {
			c.fail(p.tiers[i].value, "a bound of %s after one of %s cannot be represented, as either may come first", t.UpTo, t.Above)
		}
		block = i
	}
	if block == 0 {
		return
	}
	c.note(Assumed, p.path, "the tiers in kWh lie inside the first %s; each step adds to the price before it", tiers[block].UpTo)
	for i := block; i > 0; i-- {
		tiers[i].Name += " step"
		tiers[i].Price.Micro -= tiers[i-1].Price.Micro
		tiers[i-1].UpTo = tiers[block].UpTo
	}
}

// tierBasis returns the charge's key "of". The database does not say which energy fills the tiers of
// periods that share a month, but different bounds make sense only if each period counts its own.
func (c *converter) tierBasis(key string, p period, periods []period) (basis string) {
	if len(p.tiers) == 1 {
		return ""
	}
	for _, other := range periods {
		if other.path == p.path || other.schedule.months()&p.schedule.months() == 0 {
			continue
		}
		if !slices.EqualFunc(p.tiers, other.tiers, func(a, b tier) bool { return a.max == b.max }) {
			c.note(Assumed, p.path, "its tiers count only the energy of its own hours")
			return ""
		}
		basis = "all"
	}
	if basis != "" {
		c.note(Assumed, key, "tiers count the month's whole energy, which the periods share in proportion")
	}
	return basis
}

func (c *converter) fuelCharges() (charges []config.Charge) {
	adjustments := c.fields.take("fueladjustmentsmonthly")
	for month, v := range c.monthly(adjustments) {
		if v.isEmpty() {
			continue
		}
		micro := c.money(adjustments.path, v)
		i := slices.IndexFunc(charges, func(charge config.Charge) bool { return charge.Price.Micro == micro })
		if i < 0 {
			i = len(charges)
			charges = append(charges, config.Charge{Name: "fuel adjustment", Price: c.price(micro, "kWh")})
		}
		charges[i].Months = season(charges[i].Months | 1<<month)
	}
	return charges
}
