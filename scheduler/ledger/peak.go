package ledger

import (
	"cmp"
	"slices"

	"github.com/sluice-project/sluice/workload"
)

// Peaked is the use of a line that no device has: what a site's highest draw of a
// period costs.
const Peaked workload.UseKind = "peak"

// PeakTerms are what a site pays for its highest draw of one period, the draw
// being the mean over each Span of it. The zero value charges nothing.
type PeakTerms struct {
	From       workload.Instant `json:"from,omitempty"`
	Until      workload.Instant `json:"until,omitempty"`
	Span       int64            `json:"span,omitempty"` // ms
	MicroPerKW int64            `json:"micro_per_kw,omitempty"`
	// Opens and Closes are the present or next window in which the draw counts; the leader
	// names another when it has closed. Closes 0: the draw always counts.
	Opens  workload.Instant `json:"opens,omitempty" since:"11"`
	Closes workload.Instant `json:"closes,omitempty" since:"11"`
	// Minimum is the least draw that is billed, in watts. So is the share Ratchet of the
	// highest draw of the last Months periods.
	Minimum int64        `json:"minimum,omitempty" since:"11"`
	Ratchet workload.PPM `json:"ratchet,omitempty" since:"11"`
	Months  int          `json:"months,omitempty" since:"11"`
	// Fixed is owed for the period whatever is drawn.
	Fixed workload.Money `json:"fixed,omitempty" since:"11"`
}

// Charges reports whether the period costs anything.
func (t PeakTerms) Charges() bool { return t.MicroPerKW != 0 || t.Fixed != 0 }

// Counts reports whether the draw of an instant counts.
func (t PeakTerms) Counts(at workload.Instant) bool {
	return t.Closes == 0 || (at >= t.Opens && at < t.Closes)
}

// Owes is what a highest draw costs in all.
func (t PeakTerms) Owes(watts int64) workload.Money {
	return workload.Money(workload.MulDiv(t.MicroPerKW, max(watts, t.Minimum), 1000, workload.Up))
}

// Peak is how one site's period stands. What it owes is booked evenly over what is
// left of the period: a draw is paid for as long as it may be repeated for nothing.
type Peak struct {
	PeakTerms
	Next  PeakTerms `json:"next,omitzero"`
	Watts int64     `json:"watts,omitempty"` // the highest draw so far
	// SpanAt is the beginning of the span under way, WattMillis what was drawn in it.
	SpanAt     workload.Instant `json:"span_at,omitempty"`
	WattMillis int64            `json:"watt_millis,omitempty"`
	BookedAt   workload.Instant `json:"booked_at,omitempty"`
	Booked     workload.Money   `json:"booked,omitempty"`
	// Earlier are the highest draws of the periods before, the newest first; under a ratchet only.
	Earlier [11]int64 `json:"earlier,omitzero"`
}

// Billed is the draw that the period pays for so far.
func (p Peak) Billed() int64 {
	billed := max(p.Watts, p.Minimum)
	for _, watts := range p.Earlier[:max(0, min(p.Months, len(p.Earlier)))] {
		billed = max(billed, p.Ratchet.Of(watts, workload.Up))
	}
	return billed
}

// Bill is all that the period costs so far.
func (p Peak) Bill() workload.Money { return p.Owes(p.Billed()) + p.Fixed }

// after lets a period remember the draws of those before it.
func (p Peak) after(old Peak) Peak {
	switch {
	case p.Ratchet == 0:
	case old.From == p.From:
		p.Earlier = old.Earlier
	default:
		p.Earlier[0] = old.Watts
		copy(p.Earlier[1:], old.Earlier[:])
	}
	return p
}

// CarryPeak lets a new book go on with the period of another.
func (b *Book) CarryPeak(site workload.SiteName, old Peak) {
	p := b.beginPeak(old.PeakTerms)
	p.Next, p.Watts, p.Booked, p.Earlier = old.Next, old.Watts, old.Booked, old.Earlier
	if b.At >= old.Until { // the next terms begin a period of their own
		p.Booked = p.Bill()
	}
	if b.Peaks == nil {
		b.Peaks = map[workload.SiteName]Peak{}
	}
	b.Peaks[site] = p
}

// spanEnd is when the span under way is over.
func (p Peak) spanEnd() workload.Instant { return min(p.SpanAt+workload.Instant(p.Span), p.Until) }

// due is what the time since the last booking adds to it.
func (p Peak) due(now workload.Instant) workload.Money {
	left := p.Bill() - p.Booked
	if !p.Charges() || now <= p.BookedAt { // a charge that was lifted leaves what is booked
		return 0
	}
	return workload.Money(workload.MulDiv(int64(left), int64(now-p.BookedAt), int64(max(p.Until-p.BookedAt, now-p.BookedAt)), workload.Up))
}

// SetPeak says what a site pays for the highest draw of this period and of the
// next. Of a period that has begun the draw so far counts, by the means of its
// hours where nothing finer was kept; under a window it counts from now on.
func (b *Book) SetPeak(site workload.SiteName, now, next PeakTerms) {
	p, known := b.Peaks[site]
	switch {
	case !now.Charges() && !known:
		return
	case !now.Charges(): // the period goes on, should the charge come back
		p = b.charge(site, p)
		p.MicroPerKW, p.Fixed, p.Next = 0, 0, PeakTerms{}
	case known && p.From == now.From && p.Until == now.Until && p.Span == now.Span:
		p = b.charge(site, p)
		p.PeakTerms, p.Next = now, next
	default:
		if known {
			b.charge(site, p)
		}
		p = b.beginPeak(now).after(p)
		p.Next = next
		if now.Closes == 0 {
			p.Watts = b.highestHour(site, now.From)
		}
	}
	if b.Peaks == nil {
		b.Peaks = map[workload.SiteName]Peak{}
	}
	b.Peaks[site] = p
}

// beginPeak opens the period that the book's time lies in.
func (b *Book) beginPeak(t PeakTerms) Peak {
	t.Span = max(t.Span, 60_000)
	gone := max(int64(b.At-t.From), 0)
	return Peak{PeakTerms: t, SpanAt: t.From + workload.Instant(gone/t.Span*t.Span), BookedAt: b.At}
}

// highestHour is the highest mean draw of a site over an hour that has ended since
// an instant.
func (b *Book) highestHour(site workload.SiteName, since workload.Instant) int64 {
	highest := int64(0)
	for _, h := range b.Hours {
		if h.At < since || h.At+workload.HourMillis > b.At {
			continue
		}
		drawn := int64(0)
		for _, l := range h.Lines {
			if l.Site == site {
				drawn = workload.AddClamped(drawn, l.WattMillis)
			}
		}
		highest = max(highest, drawn/workload.HourMillis)
	}
	return highest
}

// climb counts what sites with a charge draw in a span in which nothing changes.
func (b *Book) climb(to workload.Instant) {
	if len(b.Peaks) == 0 {
		return
	}
	draw := b.drawing()
	for site, p := range b.Peaks { // each alone: order does not matter
		counted := to - b.At
		if p.Closes != 0 {
			counted = max(min(to, p.Closes)-max(b.At, p.Opens), 0)
		}
		p.WattMillis = workload.AddClamped(p.WattMillis, workload.MulDiv(draw[site], int64(counted), 1, workload.Down))
		b.Peaks[site] = p
	}
}

// crest ends the spans and periods that are over.
func (b *Book) crest() {
	for site, p := range b.Peaks { // each alone: order does not matter
		if b.At < p.spanEnd() {
			continue
		}
		p.Watts = max(p.Watts, p.WattMillis/p.Span)
		p.WattMillis, p.SpanAt = 0, p.spanEnd()
		if b.At >= p.Until {
			b.charge(site, p)
			if !p.Next.Charges() {
				delete(b.Peaks, site)
				continue
			}
			p = b.beginPeak(p.Next).after(p)
		}
		b.Peaks[site] = p
	}
}

// charge books what is due, to the hour in which it fell due. closeHour sees to it
// that none lies an hour back.
func (b *Book) charge(site workload.SiteName, p Peak) Peak {
	if due := p.due(b.At); due != 0 {
		at := hourOf(b.At - 1)
		i, ok := slices.BinarySearchFunc(b.Hours, at, func(h Hour, at workload.Instant) int { return cmp.Compare(h.At, at) })
		if !ok {
			b.Hours = slices.Insert(b.Hours, i, Hour{At: at})
		}
		b.Hours[i].Lines = b.enter(b.Hours[i].Lines, site, Peaked, Booked{Energy: due})
		b.tell(at, site, Peaked, Booked{Energy: due})
		p.Booked += due
	}
	p.BookedAt = b.At
	return p
}

// enter adds to an hour's lines what a site as a whole earned or owes.
func (b *Book) enter(lines []Line, site workload.SiteName, use workload.UseKind, got Booked) []Line {
	line := Line{Site: site, Use: use, Sim: b.simulated(site)}
	j, ok := slices.BinarySearchFunc(lines, line, Line.compare)
	if !ok {
		lines = slices.Insert(slices.Clone(lines), j, line)
	}
	lines[j].Booked.add(got)
	return lines
}
