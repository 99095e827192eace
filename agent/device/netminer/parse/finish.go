package parse

import (
	"cmp"
	"fmt"
	"math/bits"
	"slices"
	"strconv"
	"strings"
)

// finish judges what was collected, once all of it is there: which rate to
// believe, what the counters can mean, and what the device is doing.
func (b *builder) finish() Report {
	b.mergeBoards()
	b.resolveNames()
	b.validateShares()
	b.chooseRate()
	b.computeWork()
	b.markSettled()
	b.inferState()
	b.fixPowerUnits()
	b.choosePower()
	b.validateRateByPower()
	b.validateFans()
	slices.SortFunc(b.Boards, func(x, y Board) int { return x.Index - y.Index })
	b.validateBoards()
	return b.Report
}

// validateShares drops counters that no time could have filled.
func (b *builder) validateShares() {
	for _, c := range []struct {
		name string
		at   **int64
	}{{"Accepted", &b.Accepted}, {"Rejected", &b.Rejected}, {"Hardware Errors", &b.HardwareErrors}} {
		n := *c.at
		if n == nil {
			continue
		}
		limit := int64(1e12)
		if b.Elapsed != nil && c.name != "Hardware Errors" {
			// Some firmware restarts its clock without its counters.
			limit = (*b.Elapsed + 86400) * maxShares
		}
		if *n > limit {
			b.warn(c.name, fmt.Sprint(*n), "more than %d a second: the counter is garbage", maxShares)
			*c.at = nil
		}
	}
}

// hashesPerDifficulty of the shares of SHA-256d pools.
const hashesPerDifficulty = 1 << 32

// computeWork turns accepted difficulty into hashes, where the algorithm is
// certain: others count difficulty in other units.
func (b *builder) computeWork() {
	milli, ok := b.difficulty.Milli()
	if !ok || milli <= 0 || b.Accepted == nil || b.Algorithm != "sha256d" {
		return
	}
	hi, lo := bits.Mul64(uint64(milli), hashesPerDifficulty)
	if hi >= 1_000_000/2 {
		return
	}
	work, _ := bits.Div64(hi, lo, 1_000_000)
	// No device does maxRate; what it would need more for is a broken counter.
	if b.Elapsed != nil && work/(maxRate/1e6) > uint64(*b.Elapsed+86400) {
		b.warn("Difficulty Accepted", b.difficulty.Str(), "more work than any device does: the counter is garbage")
		return
	}
	b.Work = new(int64(work))
}

// chooseRate takes the shortest average that means something. An average over
// a long run is never shown for a device that has stopped: the zero is.
func (b *builder) chooseRate() {
	unit, algorithm := unitOf(b.Model, b.unit)
	b.Algorithm = cmp.Or(algorithm, b.Algorithm, traits[b.Family].algorithm)
	switch b.Family { // whose models hash several
	case Innosilicon:
		b.Algorithm = cmp.Or(b.Algorithm, innosiliconAlgorithm(b.Model))
	case SealMiner:
		if strings.HasPrefix(b.Model, "SealMiner A") {
			b.Algorithm = "sha256d"
		}
	}
	if b.Algorithm == "" && b.bmminerLabels {
		unit, b.Algorithm = b.unitFromWork()
	}
	unit = b.plausibleUnit(unit)
	note := ""
	if unit != "" && unitName(unit) != "GH" {
		note = "labelled GHS, but it counts in " + unitName(unit) + "/s"
	}
	b.scaleNominal(unit)
	var list []rateCandidate
	for _, c := range b.rates {
		label := c.unit
		if unit != "" && c.unit == "GH" && !c.explicitUnit {
			c.unit = unitName(unit)
		}
		n, ok := parseRate(c.text, c.unit)
		switch {
		case !ok || n > maxRate:
			b.warn(c.source, c.text, "no device of this kind is that fast")
		case n < 0:
			b.warn(c.source, c.text, "a rate cannot be negative")
		default:
			c.milli = n
			list = append(list, c)
			if note != "" && label != c.unit {
				b.warn(c.source, c.text, "%s", note)
				note = ""
			}
		}
	}
	list = b.dropAboveNominal(b.dropImpossibleRates(b.fixTinyRates(b.fixUnitsByChipCount(b.fixContradictedUnits(list)))))
	slices.SortStableFunc(list, func(x, y rateCandidate) int {
		if x.group != y.group {
			return x.group - y.group
		}
		return int(min(max(x.window-y.window, -1), 1))
	})
	if b.isSpike(list) {
		list = list[1:]
	}
	if best, ok := b.pickRate(list); ok {
		b.Hashrate = &Rate{PerSecond: best.milli / 1000, Milli: best.milli, Source: best.source, Text: best.text, Unit: best.unit + "/s"}
	}
}

// dropAboveNominal leaves out rates of more than twice what a device says it is made
// for. Where several are and none is less, that is wrong: it may be of one board.
func (b *builder) dropAboveNominal(list []rateCandidate) []rateCandidate {
	if b.Nominal == nil {
		return list
	}
	above, within := 0, 0
	for _, c := range list {
		if c.milli/2 > b.Nominal.Milli {
			above++
		} else if c.milli > 0 {
			within++
		}
	}
	if above > 1 && within == 0 {
		b.warn(b.Nominal.Source, b.Nominal.Text, "less than half of every average: not the device's nominal rate")
		b.Nominal = nil
		return list
	}
	return slices.DeleteFunc(list, func(c rateCandidate) bool {
		if c.milli/2 <= b.Nominal.Milli {
			return false
		}
		b.warn(c.source, c.text, "more than twice the %d H/s the device is made for", b.Nominal.PerSecond)
		return true
	})
}

func (b *builder) pickRate(list []rateCandidate) (rateCandidate, bool) {
	if len(list) == 0 {
		return rateCandidate{}, false
	}
	shortest := list[0]
	if shortest.milli > 0 {
		// Whatsminers count five seconds by a handful of shares, 20 % off; what
		// they call real time is what their own pages show.
		if shortest.window == windowNow && len(list) > 1 && list[1].window == windowRealTime && list[1].group == shortest.group && list[1].milli > 0 {
			return list[1], true
		}
		return shortest, true
	}
	// A blip of seconds is no stop; the other short averages and the boards
	// tell.
	var longer rateCandidate
	for _, c := range list[1:] {
		if c.milli > 0 && c.window <= windowMinute {
			return c, true
		}
		if c.milli > 0 && longer.milli == 0 {
			longer = c
		}
	}
	switch {
	case longer.milli > 0 && shortest.window == longer.window:
		return longer, true
	case longer.milli > 0:
		b.warn(shortest.source, shortest.text, "nothing now, though %s is %s: it has stopped hashing", longer.source, longer.text)
	case b.State == StateUnknown && b.sharesCounted && (b.Elapsed == nil || *b.Elapsed > settleSeconds) && slices.ContainsFunc(list, func(c rateCandidate) bool { return c.window >= windowSinceStart }):
		b.warn(shortest.source, shortest.text, "every rate is zero though shares were counted: the rates are not filled in")
		return rateCandidate{}, false
	}
	return shortest, true
}

func (b *builder) scaleNominal(unit string) {
	if b.Nominal == nil {
		return
	}
	u := b.Nominal.Unit
	if unit != "" && u == "GH" {
		u = unit
	}
	n, ok := parseRate(b.Nominal.Text, u)
	if !ok || n <= 0 || n > maxRate {
		b.Nominal = nil
		return
	}
	b.Nominal.Milli, b.Nominal.PerSecond, b.Nominal.Unit = n, n/1000, unitName(u)+"/s"
}

// choosePower prefers what was measured. Nothing at all while it hashes is a
// field that is not filled in.
func (b *builder) choosePower() {
	slices.SortStableFunc(b.powers, func(x, y Power) int {
		switch {
		case x.Estimated == y.Estimated:
			return 0
		case y.Estimated:
			return -1
		}
		return 1
	})
	for _, p := range b.powers {
		switch {
		case p.Milliwatt > 0:
		case b.State == StateStarting:
			continue // its fans turn already; nobody has measured yet
		case b.Hashrate == nil || b.Hashrate.Milli > 0 || b.State == StateMining:
			b.warn(p.Source, "0", "no device hashes on no power: not measured")
			continue
		}
		b.Power = &p
		return
	}
}

// minJoulesPerTerahash is less than any miner needs for a terahash of SHA-256d: the best take about 10.
const minJoulesPerTerahash = 5

// validateRateByPower drops a rate that the draw cannot explain: firmware goes on telling the last one after
// its boards have stopped. Averages lag when a device falls asleep, so the fault counts as those
// of boards do, once it has lasted.
func (b *builder) validateRateByPower() {
	if b.Algorithm != "sha256d" || !b.Settled || b.Hashrate == nil || b.Power == nil || b.Power.Milliwatt >= b.Hashrate.PerSecond/1e9*minJoulesPerTerahash {
		return
	}
	b.warn(b.Hashrate.Source, b.Hashrate.Text, "no device does that with %d W: not believed", b.Power.Watts)
	if b.Hashrate = nil; b.State == StateMining {
		b.addFault("", "it reports a rate that its draw cannot explain", boardFaultSource)
	}
}

func (b *builder) markSettled() {
	b.Settled = b.Elapsed != nil && *b.Elapsed >= settleSeconds
	if b.Elapsed != nil && !b.Settled && b.Hashrate != nil {
		b.warn("Elapsed", fmt.Sprint(*b.Elapsed), "rates of the first %d s are not reliable", settleSeconds)
	}
}

// validateFans tells fans that stand from those that were never there: a device
// that hashes with none turning is cooled by liquid, or does not measure them.
func (b *builder) validateFans() {
	turning := int64(0)
	for _, f := range b.Fans {
		if f.RPM != 0 {
			turning++
		}
	}
	stalled := func(f Fan) bool { return f.RPM == 0 && f.Percent > 0 }
	if turning > 0 && int64(len(b.Fans))-turning >= 2 && b.State == StateMining { // no device hashes on with two that died
		b.warn("fans", "0", "%d of %d slots are still though it hashes: no fans are fitted there", int64(len(b.Fans))-turning, len(b.Fans))
		b.Fans = slices.DeleteFunc(b.Fans, stalled)
	}
	driven := slices.ContainsFunc(b.Fans, stalled)
	switch {
	case b.liquidCooled || liquidCooledModel(b.Model):
	case turning == 0 && !driven && b.State == StateMining && b.Settled && (len(b.Fans) > 0 || b.expectedFans > 0):
		b.warn("fans", "0", "none turns though it hashes: cooled by liquid, or not measured")
	default:
		// Which of the numbered slots are fitted is told only by their turning.
		for i := turning; i < b.expectedFans; i++ {
			b.Fans = append(b.Fans, Fan{Name: "stopped " + strconv.FormatInt(i-turning+1, 10), RPM: 0, Percent: -1})
		}
		if b.expectedFans > turning {
			b.warn("fan_num", strconv.FormatInt(b.expectedFans, 10), "%d of %d fans turn", turning, b.expectedFans)
		}
		return
	}
	b.Fans = slices.DeleteFunc(b.Fans, func(f Fan) bool { return f.RPM == 0 })
}

func (b *builder) inferState() {
	if b.State != StateUnknown {
		return
	}
	switch {
	case b.Hashrate == nil:
		if b.blankRate && b.Elapsed != nil && !b.Settled {
			b.State = StateStarting
		}
	case b.Hashrate.Milli > 0:
		b.State = StateMining
	case b.Elapsed != nil && !b.Settled:
		b.State = StateStarting
	default:
		b.State = StateIdle
	}
}
