package parse

import (
	"cmp"
	"slices"
	"strconv"

	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/pattern"
)

// mergeBoards makes one board of what several replies tell of it: STATS counts its chains from 1
// where other replies of the same device count them from 0.
func (b *builder) mergeBoards() {
	shift, chained := 0, false
	for _, o := range b.Boards {
		chained = chained || o.Index >= chainOffset
	}
	if slices.ContainsFunc(b.Boards, func(o Board) bool { return o.Index == 0 }) && !slices.ContainsFunc(b.Boards, func(o Board) bool { return o.Index == chainOffset }) {
		shift = 1
	}
	number := func(i int) int {
		switch {
		case i >= chainOffset:
			return i - chainOffset
		case chained:
			return i + shift
		}
		return i
	}
	boards := b.Boards
	b.Boards = nil
	for _, o := range boards {
		o.Index = number(o.Index)
		to := b.board(o.Index)
		to.Chips, to.Bad, to.Rate = max(to.Chips, o.Chips), max(to.Bad, o.Bad), max(to.Rate, o.Rate)
		to.Status = cmp.Or(to.Status, o.Status)
		to.longAverage, to.vacant = max(to.longAverage, o.longAverage), o.vacant && (to.vacant || to.Chips <= 0 && to.Rate <= 0)
	}
	for i, t := range b.Temperatures {
		if t.Board != nil {
			b.Temperatures[i].Board = new(number(*t.Board))
		}
	}
}

// fixContradictedUnits corrects labels that the device itself denies: where it writes a rate with its
// unit, and a label makes another a thousand or a million times that, the label is wrong.
func (b *builder) fixContradictedUnits(list []rateCandidate) []rateCandidate {
	reference := slices.IndexFunc(list, func(c rateCandidate) bool { return c.explicitUnit && c.milli > 0 })
	if reference < 0 {
		return list
	}
	for i, c := range list {
		if c.explicitUnit || c.milli <= 0 {
			continue
		}
		for _, factor := range []int64{1e3, 1e6, 1e9} {
			if by := c.milli / list[reference].milli; by > factor/3 && by < factor*3 {
				b.warn(c.source, c.text, "labelled %s, but %s says %s %s: %d times too much", c.unit, list[reference].source, list[reference].text, list[reference].unit, factor)
				b.divideRate(&list[i], factor)
				break
			}
		}
	}
	return list
}

// fixUnitsByChipCount puts rates right that are a thousand times what the chips of a device can do, or a
// thousandth. AxeOS tells their number and clock, whatever a release calls its rates.
func (b *builder) fixUnitsByChipCount(list []rateCandidate) []rateCandidate {
	if b.Family != AxeOS || b.Nominal == nil || b.Nominal.Milli < 1000 || b.Elapsed == nil || *b.Elapsed < 10*settleSeconds {
		return list
	}
	near := func(milli int64) bool { return milli >= b.Nominal.Milli/2 && milli <= b.Nominal.Milli/10*13 }
	for i, c := range list {
		switch {
		case c.explicitUnit || c.milli <= 0:
		case near(c.milli / 1000):
			list[i].milli /= 1000
			b.warn(c.source, c.text, "a thousand times its chips' ability: it counts in a lower unit")
		case c.milli < b.Nominal.Milli/100 && near(c.milli*1000):
			list[i].milli *= 1000
			b.warn(c.source, c.text, "a thousandth of its chips' ability: it counts in a higher unit")
		}
	}
	return list
}

// fixPowerUnits puts draws right that are told in thousands or thousandths of watts without saying
// so. No desk miner takes a kilowatt, and none of any size does a terahash with a joule.
func (b *builder) fixPowerUnits() {
	for i := range b.powers {
		p := &b.powers[i]
		milli, unit := p.Milliwatt, ""
		switch {
		case b.Family == AxeOS && milli >= 1_000_000:
			p.Milliwatt, unit = milli/1000, "mW"
		case b.Algorithm == "sha256d" && b.Hashrate != nil && milli < 30_000 && milli%1000 != 0:
			// Thousandths of watts for a gigahash are joules for a terahash.
			if joules := milli * 1000 / max(b.Hashrate.PerSecond/1e9, 1); joules >= 8 && joules <= 100 {
				p.Milliwatt, unit = milli*1000, "kW"
			}
		}
		if unit != "" {
			b.warn(p.Source, workload.Decimal(milli*1000, 3), "no miner of this kind draws that: taken for %s", unit)
			p.Watts = (p.Milliwatt + 500) / 1000
		}
	}
}

// sha256Antminers of SHA-256d since the S9: the slowest does 13 TH/s.
var sha256Antminers = pattern.New(`^Antminer [ST](9|\d\d)`)

// fixTinyRates doubts rates of less than a tenth of what one board of the slowest such device does:
// newer firmware may count in TH/s under the old label. Where what the device is made for is as
// small, that is so; else nobody can tell.
func (b *builder) fixTinyRates(list []rateCandidate) []rateCandidate {
	const lowest = 300e9 * 1000
	hashes := false
	for _, c := range list {
		hashes = hashes || c.milli > 0
		if c.explicitUnit || c.milli >= lowest {
			return list
		}
	}
	if !hashes || !sha256Antminers.MatchString(b.Model) || b.Elapsed != nil && *b.Elapsed < 10*settleSeconds {
		return list
	}
	if b.Nominal == nil || b.Nominal.Milli >= 2*lowest {
		b.warn(list[0].source, list[0].text, "far less than one board of this model does: its unit is not known")
		return nil
	}
	b.warn(list[0].source, list[0].text, "labelled %s, but its nominal rate is equally small: its unit is a thousand times larger", list[0].unit)
	b.Nominal.Milli, b.Nominal.PerSecond = b.Nominal.Milli*1000, b.Nominal.PerSecond*1000
	for i := range list {
		list[i].milli *= 1000
	}
	for i := range b.Boards {
		if r := b.Boards[i].Rate; r > 0 && r < lowest/1000 {
			b.Boards[i].Rate = r * 1000
		}
	}
	return list
}

// divideRate divides a rate that was labelled too high, and those of the boards it is the sum of.
func (b *builder) divideRate(c *rateCandidate, factor int64) {
	full := c.milli / 1000
	c.milli /= factor
	c.text, c.unit = strconv.FormatInt(c.milli/1000, 10), "H"
	if c.group != 1 {
		return
	}
	sum := int64(0)
	for _, o := range b.Boards {
		sum += max(o.Rate, 0)
	}
	if sum > full/2 {
		for i := range b.Boards {
			if b.Boards[i].Rate > 0 {
				b.Boards[i].Rate /= factor
			}
		}
	}
}

// dropImpossibleRates leaves out rates that no device of this algorithm or maker reaches. A label that is
// a thousand or a million too high is put right where the algorithm is known; else nobody can
// tell by how much it is wrong, and the rate is unknown.
func (b *builder) dropImpossibleRates(list []rateCandidate) []rateCandidate {
	limit, known := maxRateByAlgorithm[b.Algorithm]
	if !known {
		if limit = traits[b.Family].maxRate; limit == 0 {
			return list
		}
	}
	longest := int64(0) // what the longest labelled average says
	window := int64(-1)
	for _, c := range list {
		if !c.explicitUnit && c.milli > 0 && c.window > window {
			longest, window = c.milli, c.window
		}
	}
	factor := int64(1)
	for longest/factor/1000 > limit {
		factor *= 1000
	}
	_, knownAlgorithm := maxRateByAlgorithm[b.Algorithm]
	out := list[:0]
	for _, c := range list {
		switch {
		case c.milli/1000 <= limit && (c.explicitUnit || factor == 1):
		case c.explicitUnit || !knownAlgorithm || c.milli/factor/1000 > limit:
			b.warn(c.source, c.text, "more than any %s device does: its unit is not known", cmp.Or(b.Algorithm, string(b.Family)))
			continue
		default:
			b.warn(c.source, c.text, "labelled %s, which no %s device reaches: %d times too much", c.unit, b.Algorithm, factor)
			b.divideRate(&c, factor)
		}
		out = append(out, c)
	}
	return out
}

// isSpike reports whether the shortest average stands far above all longer ones, which agree among
// themselves: a handful of shares by luck.
func (b *builder) isSpike(list []rateCandidate) bool {
	if len(list) == 0 || list[0].window > windowRealTime {
		return false
	}
	now, lowest, highest, n := list[0], int64(0), int64(0), 0
	for _, c := range list[1:] {
		full := c.window == windowSinceStart || b.Elapsed == nil || c.window <= *b.Elapsed // others count time before the start
		if c.group != now.group || c.window < 30 || c.milli <= 0 || !full {
			continue
		}
		if n == 0 || c.milli < lowest {
			lowest = c.milli
		}
		highest = max(highest, c.milli)
		n++
	}
	if n < 2 || highest/100 > lowest/100*135/100 || now.milli/3*2 <= highest {
		return false
	}
	b.warn(now.source, now.text, "differs from every longer average: not believed")
	return true
}
