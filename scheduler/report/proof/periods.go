package proof

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"iter"
	"slices"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// Call is one obligation from its beginning to its end. Its steps ascend; each holds until the next.
// A step that Ends is a pause between two steps of an event.
type Call struct {
	Steps []Edge
	Until workload.Instant // It is 0 while the obligation holds.
}

// ID identifies the call that an edge begins. It is the same on every server.
func (e Edge) ID() string {
	at := cmp.Or(e.Learned, e.At)
	if e.Event != "" {
		at = 0 // An event keeps its ID when its beginning moves.
	}
	sum := sha256.Sum256(fmt.Appendf(nil, "%s/%s %s %s %d%s%s", e.Site, e.Hall, e.Kind, e.Document, at, e.Group, e.Event))
	return fmt.Sprintf("%x", sum[:6])
}

// Period is what a place drew between two instants.
type Period struct {
	From, Until                   workload.Instant
	Known                         int64 // This many ms are on record.
	WattMillis, Estimated, Mining int64
	Low, High, Rise               int64
	Sources                       uint8       // It has a bit for each state.Source.
	Fewest                        state.Count // It counts a Target's devices at their lowest share.
}

// Unknown returns the milliseconds that are not on record.
func (p Period) Unknown() int64 { return int64(p.Until-p.From) - p.Known }

func (p *Period) add(s state.Span) {
	if p.Known == 0 || shareOf(s.Count) < shareOf(p.Fewest) {
		p.Fewest = s.Count
	}
	if p.Known == 0 {
		p.Low, p.High = s.Low, s.High
	}
	p.Known, p.Low, p.High = p.Known+s.Millis, min(p.Low, s.Low), max(p.High, s.High)
	p.WattMillis, p.Estimated, p.Mining = p.WattMillis+s.WattMillis, p.Estimated+s.Estimated, p.Mining+s.Mining
	p.Rise = max(p.Rise, s.Rise)
	p.Sources |= 1 << s.Source
}

// Periods splits the time between two instants at every multiple of step, and at the extra instants.
func Periods(from, until workload.Instant, step int64, more ...workload.Instant) []Period {
	cuts := append([]workload.Instant{from, until}, more...)
	for at := from - from%workload.Instant(step); at < until; at += workload.Instant(step) {
		cuts = append(cuts, at)
	}
	slices.Sort(cuts)
	cuts = slices.DeleteFunc(slices.Compact(cuts), func(at workload.Instant) bool { return at < from || at > until })
	var out []Period
	for i := 1; i < len(cuts); i++ {
		out = append(out, Period{From: cuts[i-1], Until: cuts[i]})
	}
	return out
}

// Fill adds ascending spans to ascending periods. If each is not nil, it receives every piece of a span
// with the index of its period.
func Fill(periods []Period, spans iter.Seq[state.Span], each func(int, state.Span)) {
	i, done := 0, workload.Instant(0)
	for s := range spans {
		for ; i < len(periods); i++ {
			p := &periods[i]
			if from, until := max(s.From, p.From, done), min(s.Until(), p.Until); from < until {
				piece := pieceOf(s, from, until)
				p.add(piece)
				if each != nil {
					each(i, piece)
				}
				done = until // No time counts twice, even if two leaders' clocks disagreed.
			}
			if s.Until() < p.Until {
				break
			}
		}
	}
}

// pieceOf returns a part of a span. The pieces of a span add up to it exactly.
func pieceOf(s state.Span, from, until workload.Instant) state.Span {
	if int64(until-from) == s.Millis {
		return s
	}
	share := func(whole int64) int64 {
		return workload.MulDiv(whole, int64(until-s.From), s.Millis, workload.Down) - workload.MulDiv(whole, int64(from-s.From), s.Millis, workload.Down)
	}
	p := s
	p.From, p.Millis = from, int64(until-from)
	p.WattMillis, p.Estimated, p.Mining, p.Pooled = share(s.WattMillis), share(s.Estimated), share(s.Mining), share(s.Pooled)
	return p
}

// LowestLimits returns, for each of the ascending periods, the lowest power limit that a call sets, or -1.
func LowestLimits(periods []Period, calls []Call) []int64 {
	out := slices.Repeat([]int64{-1}, len(periods))
	for _, c := range calls {
		for n, step := range c.Steps {
			until := c.Until
			if n+1 < len(c.Steps) {
				until = c.Steps[n+1].At
			}
			if (step.Kind != Called && step.Kind != Cap) || step.Ends || until == step.At {
				continue
			}
			i, _ := slices.BinarySearchFunc(periods, step.At, func(p Period, at workload.Instant) int { return int(min(max(p.Until-at-1, -1), 1)) })
			for ; i < len(periods) && (until == 0 || periods[i].From < until); i++ {
				if out[i] < 0 || step.Watts < out[i] {
					out[i] = step.Watts
				}
			}
		}
	}
	return out
}

// Counter converts watt-milliseconds to a coarser unit like a meter's register. It carries the
// remainder, so that its readings add up to the total.
type Counter struct {
	Unit        int64 // It is in watt-milliseconds.
	Total, rest int64
}

// Count adds energy and returns by how much the register moved.
func (c *Counter) Count(wattMillis int64) int64 {
	c.rest += wattMillis
	moved := c.rest / c.Unit
	c.Total, c.rest = c.Total+moved, c.rest%c.Unit
	return moved
}
