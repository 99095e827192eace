package parse

import (
	"cmp"
	"fmt"
	"math/bits"
	"slices"
	"strconv"
	"strings"
)

// finish validates the collected values and returns the report. It chooses the hashrate and the power,
// checks the counters, and infers the state.
func (b *reportBuilder) finish() Report {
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

// validateShares drops counters that are too high for the uptime.
func (b *reportBuilder) validateShares() {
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
			// Some firmware resets its uptime but not its counters.
			limit = (*b.Elapsed + 86400) * maxSharesPerSecond
		}
		if *n > limit {
			b.warn(c.name, fmt.Sprint(*n), "more than %d a second: the counter is garbage", maxSharesPerSecond)
			*c.at = nil
		}
	}
}

// hashesPerDifficulty is the number of SHA-256d hashes that a share of difficulty 1 represents.
const hashesPerDifficulty = 1 << 32

// computeWork sets Work to the hashes that the accepted shares represent. It does so only for SHA-256d,
// because other algorithms scale difficulty differently.
func (b *reportBuilder) computeWork() {
	milli, ok := b.difficulty.Milli()
	if !ok || milli <= 0 || b.Accepted == nil || b.Algorithm != "sha256d" {
		return
	}
	hi, lo := bits.Mul64(uint64(milli), hashesPerDifficulty)
	if hi >= 1_000_000/2 {
		return
	}
	work, _ := bits.Div64(hi, lo, 1_000_000)
	// The counter is broken if no miner could have done that much work in the uptime.
	if b.Elapsed != nil && work/(maxRate/1e6) > uint64(*b.Elapsed+86400) {
		b.warn("Difficulty Accepted", b.difficulty.Str(), "more work than any device does: the counter is garbage")
		return
	}
	b.Work = new(int64(work))
}

// chooseRate sets the report's hashrate to the plausible average with the shortest period. A stopped miner
// gets a rate of zero, never its long-term average.
func (b *reportBuilder) chooseRate() {
	unit, algorithm := unitAndAlgorithmOf(b.Model, b.unit)
	b.Algorithm = cmp.Or(algorithm, b.Algorithm, traitsByFamily[b.Family].algorithm)
	switch b.Family { // The algorithm of these families depends on the model.
	case Innosilicon:
		b.Algorithm = cmp.Or(b.Algorithm, innosiliconAlgorithm(b.Model))
	case SealMiner:
		if strings.HasPrefix(b.Model, "SealMiner A") {
			b.Algorithm = "sha256d"
		}
	}
	if b.Algorithm == "" && b.bmminerLabels {
		unit, b.Algorithm = b.inferUnitFromDifficulty()
	}
	unit = b.plausibleUnit(unit)
	note := ""
	if unit != "" && normalizeUnit(unit) != "GH" {
		note = "labelled GHS, but it counts in " + normalizeUnit(unit) + "/s"
	}
	b.parseNominalRate(unit)
	var list []rateCandidate
	for _, c := range b.rates {
		label := c.unit
		if unit != "" && c.unit == "GH" && !c.explicitUnit {
			c.unit = normalizeUnit(unit)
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
	if best, ok := b.bestRateCandidate(list); ok {
		b.Hashrate = &Rate{PerSecond: best.milli / 1000, Milli: best.milli, Source: best.source, Text: best.text, Unit: best.unit + "/s"}
	}
}

// dropAboveNominal drops hashrates above twice the nominal rate. If several are that high and no positive one
// is lower, it drops the nominal rate instead, which may be that of a single board.
func (b *reportBuilder) dropAboveNominal(list []rateCandidate) []rateCandidate {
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

// bestRateCandidate returns the best of the candidates, which are sorted by group and period, or false if none is
// usable.
func (b *reportBuilder) bestRateCandidate(list []rateCandidate) (rateCandidate, bool) {
	if len(list) == 0 {
		return rateCandidate{}, false
	}
	shortest := list[0]
	if shortest.milli > 0 {
		// A Whatsminer's five-second rate rests on a few shares and can be 20 % off. Its own web page
		// shows the real-time rate.
		if shortest.window == windowNow && len(list) > 1 && list[1].window == windowRealTime && list[1].group == shortest.group && list[1].milli > 0 {
			return list[1], true
		}
		return shortest, true
	}
	// A zero over a few seconds is ignored if another short average is positive.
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

// parseNominalRate parses the nominal hashrate's text, in trueUnit if it is labelled GH. It drops an invalid rate.
func (b *reportBuilder) parseNominalRate(trueUnit string) {
	if b.Nominal == nil {
		return
	}
	u := b.Nominal.Unit
	if trueUnit != "" && u == "GH" {
		u = trueUnit
	}
	n, ok := parseRate(b.Nominal.Text, u)
	if !ok || n <= 0 || n > maxRate {
		b.Nominal = nil
		return
	}
	b.Nominal.Milli, b.Nominal.PerSecond, b.Nominal.Unit = n, n/1000, normalizeUnit(u)+"/s"
}

// choosePower sets the report's power draw, preferring a measured value to an estimate. It ignores zero watts
// from a hashing miner, which only means that the field is unset.
func (b *reportBuilder) choosePower() {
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
			continue // The fans already turn, but nothing has been measured yet.
		case b.Hashrate == nil || b.Hashrate.Milli > 0 || b.State == StateMining:
			b.warn(p.Source, "0", "no device hashes on no power: not measured")
			continue
		}
		b.Power = &p
		return
	}
}

// minJoulesPerTerahash is below the efficiency of any SHA-256d miner. The best need about 10 J/TH.
const minJoulesPerTerahash = 5

// validateRateByPower drops a hashrate that is impossible at the reported power, because firmware may repeat
// the last rate after its boards have stopped. Averages also lag when a miner falls asleep, so it records this
// as a board fault, which affects the miner's health only if it persists.
func (b *reportBuilder) validateRateByPower() {
	if b.Algorithm != "sha256d" || !b.Settled || b.Hashrate == nil || b.Power == nil || b.Power.Milliwatt >= b.Hashrate.PerSecond/1e9*minJoulesPerTerahash {
		return
	}
	b.warn(b.Hashrate.Source, b.Hashrate.Text, "no device does that with %d W: not believed", b.Power.Watts)
	b.Hashrate = nil
	if b.State == StateMining {
		b.addFault("", "it reports a rate that its draw cannot explain", boardFaultSource)
	}
}

func (b *reportBuilder) markSettled() {
	b.Settled = b.Elapsed != nil && *b.Elapsed >= settleSeconds
	if b.Elapsed != nil && !b.Settled && b.Hashrate != nil {
		b.warn("Elapsed", fmt.Sprint(*b.Elapsed), "rates of the first %d s are not reliable", settleSeconds)
	}
}

// validateFans distinguishes stopped fans from absent ones. A miner that hashes with no fan turning is
// liquid-cooled or does not measure its fans.
func (b *reportBuilder) validateFans() {
	turning := int64(0)
	for _, f := range b.Fans {
		if f.RPM != 0 {
			turning++
		}
	}
	stalled := func(f Fan) bool { return f.RPM == 0 && f.Percent > 0 }
	if turning > 0 && int64(len(b.Fans))-turning >= 2 && b.State == StateMining { // No miner keeps hashing with two dead fans.
		b.warn("fans", "0", "%d of %d slots are still though it hashes: no fans are fitted there", int64(len(b.Fans))-turning, len(b.Fans))
		b.Fans = slices.DeleteFunc(b.Fans, stalled)
	}
	driven := slices.ContainsFunc(b.Fans, stalled)
	switch {
	case b.liquidCooled || liquidCooledModel(b.Model):
	case turning == 0 && !driven && b.State == StateMining && b.Settled && (len(b.Fans) > 0 || b.expectedFans > 0):
		b.warn("fans", "0", "none turns though it hashes: cooled by liquid, or not measured")
	default:
		// A stopped fan looks like an empty slot, so its position is unknown and it is named "stopped N".
		for i := turning; i < b.expectedFans; i++ {
			b.Fans = append(b.Fans, Fan{Name: unplacedFan + strconv.FormatInt(i-turning+1, 10), RPM: 0, Percent: -1})
		}
		if b.expectedFans > turning {
			b.warn("fan_num", strconv.FormatInt(b.expectedFans, 10), "%d of %d fans turn", turning, b.expectedFans)
		}
		return
	}
	b.Fans = slices.DeleteFunc(b.Fans, func(f Fan) bool { return f.RPM == 0 })
}

func (b *reportBuilder) inferState() {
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
