package parse

import (
	"cmp"
	"slices"
	"strconv"

	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/pattern"
)

// mergeBoards merges the data of each board from several replies. STATS numbers its chains from 1,
// while other replies of the same miner may start at 0.
func (b *reportBuilder) mergeBoards() {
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
		to := b.findOrAddBoard(o.Index)
		to.Chips, to.Bad, to.Rate = max(to.Chips, o.Chips), max(to.Bad, o.Bad), max(to.Rate, o.Rate)
		to.Status = cmp.Or(to.Status, o.Status)
		to.longAverage, to.vacant = max(to.longAverage, o.longAverage), o.vacant && (to.vacant || (to.Chips <= 0 && to.Rate <= 0))
	}
	for i, t := range b.Temperatures {
		if t.Board != nil {
			b.Temperatures[i].Board = new(number(*t.Board))
		}
	}
}

// fixContradictedUnits corrects hashrates whose unit was taken from a key's name, if they are about a power of
// 1,000 higher than a rate whose unit the miner stated.
func (b *reportBuilder) fixContradictedUnits(list []rateCandidate) []rateCandidate {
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

// fixUnitsByChipCount corrects AxeOS rates that are off by a factor of 1,000 from what the chips'
// number and clock allow.
func (b *reportBuilder) fixUnitsByChipCount(list []rateCandidate) []rateCandidate {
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

// fixPowerUnits corrects power that is reported in kilowatts or milliwatts without a unit. No desktop
// miner draws a kilowatt, and no miner needs less than a joule for a terahash.
func (b *reportBuilder) fixPowerUnits() {
	for i := range b.powers {
		p := &b.powers[i]
		milli, unit := p.Milliwatt, ""
		switch {
		case b.Family == AxeOS && milli >= 1_000_000:
			p.Milliwatt, unit = milli/1000, "mW"
		case b.Algorithm == "sha256d" && b.Hashrate != nil && milli < 30_000 && milli%1000 != 0:
			// Milliwatts per GH/s equal joules per terahash.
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

// sha256Antminers matches the SHA-256d Antminers since the S9. The slowest reaches 13 TH/s.
var sha256Antminers = pattern.New(`^Antminer [ST](9|\d\d)`)

// fixTinyRates handles Antminer hashrates below a tenth of what the slowest board delivers, since newer
// firmware may report TH/s under the key GHS. If the nominal rate is equally small, it multiplies all rates by
// 1,000. Otherwise it drops them.
func (b *reportBuilder) fixTinyRates(list []rateCandidate) []rateCandidate {
	const lowest = 300e9 * 1000
	hashes := false
	for _, c := range list {
		hashes = hashes || c.milli > 0
		if c.explicitUnit || c.milli >= lowest {
			return list
		}
	}
	if !hashes || !sha256Antminers.MatchString(b.Model) || (b.Elapsed != nil && *b.Elapsed < 10*settleSeconds) {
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

// divideRate divides a hashrate by factor, to correct a unit that was too large. If the rate is a sum of
// boards, their rates are divided too.
func (b *reportBuilder) divideRate(c *rateCandidate, factor int64) {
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

// dropImpossibleRates drops rates that no miner of this algorithm or maker reaches. If the algorithm
// is known, it instead corrects a label that is too high by a power of 1,000.
func (b *reportBuilder) dropImpossibleRates(list []rateCandidate) []rateCandidate {
	limit, known := maxRateByAlgorithm[b.Algorithm]
	if !known {
		if limit = traitsByFamily[b.Family].maxRate; limit == 0 {
			return list
		}
	}
	longest := int64(0) // This will be the rate with the longest period among those without a stated unit.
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

// isSpike reports whether the shortest average is far above all longer ones while those agree. A few
// lucky shares cause that.
func (b *reportBuilder) isSpike(list []rateCandidate) bool {
	if len(list) == 0 || list[0].window > windowRealTime {
		return false
	}
	now, lowest, highest, n := list[0], int64(0), int64(0), 0
	for _, c := range list[1:] {
		covered := c.window == windowSinceStart || b.Elapsed == nil || c.window <= *b.Elapsed // A longer window would include time before the start.
		if c.group != now.group || c.window < 30 || c.milli <= 0 || !covered {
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
