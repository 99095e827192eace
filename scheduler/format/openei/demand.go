package openei

import (
	"cmp"
	"math"
	"strings"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
)

func (c *converter) demandCharges() []config.Charge {
	periods := c.readPeriods(c.fields.take("flatdemandstructure"), "demand")
	c.readMonths(c.fields.take("flatdemandmonths"), periods)
	flat := c.peakCharges(periods, c.fields.take("flatdemandunit"))

	periods = c.readPeriods(c.fields.take("demandratestructure"), "TOU demand")
	c.readHours("demand", periods)
	timed := c.peakCharges(periods, c.fields.take("demandrateunit"))

	ratchet, source := c.readRatchet()
	c.hasRatchet = ratchet != nil
	ratcheted := flat
	switch {
	case ratchet == nil:
	case len(flat)+len(timed) == 0:
		c.note(Omitted, source.path, "a ratchet without a demand charge (%s)", source.excerpt())
	case len(flat) == 0:
		ratcheted = timed
		c.note(Assumed, source.path, "the ratchet applies to each TOU demand charge, in its own hours")
	case len(timed) > 0:
		c.note(Assumed, source.path, "the ratchet does not apply to the TOU demand charges")
	}
	for i := range ratcheted {
		ratcheted[i].Ratchet = ratchet
	}
	return append(flat, timed...)
}

func (c *converter) peakCharges(periods []period, unit value) (charges []config.Charge) {
	for _, p := range c.scheduled(periods) {
		written := cmp.Or(strings.ToLower(unit.text()), "kw")
		power, isDaily := strings.CutSuffix(written, " daily")
		kilowatts := c.kilowatts(unit, power)
		bound := func(t tier) config.Threshold {
			if t.unit.raw != nil && !strings.EqualFold(t.unit.text(), written) {
				c.fail(t.unit, "%q differs from %s, which is %s", t.unit.excerpt(), unit.path, cmp.Or(unit.excerpt(), "kW"))
			}
			return config.Threshold{Amount: round(t.max * kilowatts * 1000), Unit: "W"}
		}
		for i, charge := range c.tierCharges(p, "kW", bound) {
			if charge.Price.Micro < 0 {
				c.note(Omitted, p.tiers[i].path, "a credit on the peak draw (%s)", charge.Price)
			}
			if charge.Price.Micro <= 0 {
				continue
			}
			charge.Price.Micro = round(float64(charge.Price.Micro) / kilowatts)
			charge.Peak = c.interval()
			if isDaily {
				c.note(Assumed, unit.path, "the month's peak is billed for each of its days, and February has 28")
				charges = append(charges, c.timesDays(charge, p.schedule)...)
			} else {
				charges = append(charges, charge)
			}
		}
	}
	return charges
}

// timesDays turns a daily price into one charge for each length of a month.
func (c *converter) timesDays(daily config.Charge, hours schedule) (charges []config.Charge) {
	var monthsByLength [32]config.Months
	for month, days := range []int{31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31} {
		monthsByLength[days] |= 1 << month
	}
	for days, months := range monthsByLength {
		if part := hours.during(months); part.months() != 0 {
			charge := daily
			charge.Price = c.price(daily.Price.Micro*int64(days), "kW")
			charge.When = part.when()
			charges = append(charges, charge)
		}
	}
	return charges
}

// kilowatts returns the size of a unit of power.
func (c *converter) kilowatts(source value, unit string) float64 {
	switch unit {
	case "kw":
	case "kva":
		c.note(Assumed, source.path, "a kVA counts as a kW, which is right at a power factor of 1")
	case "hp":
		c.note(Assumed, source.path, "a horsepower counts as 0.746 kW of measured draw")
		return 0.746
	default:
		c.fail(source, "%q is none of kW, kVA and hp", source.excerpt())
	}
	return 1
}

func (c *converter) readInterval() {
	window := c.fields.take("demandwindow")
	minutes := c.number(window, 0, 24*60)
	if minutes != math.Trunc(minutes) {
		c.note(Omitted, window.path, "an interval that is not in whole minutes (%s)", window.excerpt())
		return
	}
	c.minutes = int(minutes)
}

// interval returns the key "peak" for a charge that needs one.
func (c *converter) interval() time.Duration {
	if c.minutes == 0 {
		c.note(Assumed, "demandwindow", "the peak is the mean of 15 minutes")
	}
	return time.Duration(c.minutes) * time.Minute
}

// readRatchet returns the rate's ratchet, if it has one, and the value that states it.
func (c *converter) readRatchet() (*config.Ratchet, value) {
	percent, length := c.fields.take("lookbackpercent"), c.fields.take("lookbackrange")
	ratchet := &config.Ratchet{Share: c.share(percent), Months: c.integer(length)}
	for month, v := range c.monthly(c.fields.take("lookbackmonths")) {
		switch strings.ToLower(v.text()) {
		case "true", "1":
			ratchet.Season = season(ratchet.Season | 1<<month)
		case "false", "0", "":
		default:
			c.fail(v, "%q is neither true nor false", v.excerpt())
		}
	}
	earlier := c.fields.take("demandratchetpercentage")
	switch {
	case ratchet.Share != 0 && !earlier.isEmpty():
		c.note(Omitted, earlier.path, "a second ratchet beside %s (%s)", percent.path, earlier.excerpt())
	case !earlier.isEmpty():
		return c.monthlyRatchet(earlier), earlier
	case ratchet.Share == 0:
		if *ratchet != (config.Ratchet{}) {
			c.note(Omitted, percent.path, "a ratchet without a share")
		}
		return nil, percent
	}
	if ratchet.Months == 0 {
		c.note(Assumed, length.path, "the ratchet looks 11 months back")
	}
	return ratchet, percent
}

// monthlyRatchet reads the form of earlier API versions, which has a share for each month.
func (c *converter) monthlyRatchet(shares value) *config.Ratchet {
	ratchet := &config.Ratchet{}
	for month, v := range c.monthly(shares) {
		share := c.share(v)
		if share == 0 {
			continue
		}
		if ratchet.Share != 0 && ratchet.Share != share {
			c.note(Omitted, shares.path, "a ratchet whose share varies by month (%s)", shares.excerpt())
			return nil
		}
		ratchet.Share = share
		ratchet.Season = season(ratchet.Season | 1<<month)
	}
	c.note(Assumed, shares.path, "the ratchet looks 11 months back, at the months that have a share")
	return ratchet
}

// share reads both 0.8 and 80 as 80 %.
func (c *converter) share(v value) workload.PPM {
	if v.isEmpty() {
		return 0
	}
	share := c.number(v, 0, 100)
	if share > 1 {
		key, _, _ := strings.Cut(v.path, "[")
		c.note(Assumed, key, "%g means %g%%", share, share)
		share /= 100
	}
	return workload.PPM(round(share * 1e6))
}
