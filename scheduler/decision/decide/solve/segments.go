package solve

import (
	"encoding/binary"
	"hash/fnv"
	"iter"
	"maps"
	"slices"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
)

// A job chooses an offer, and a class holds segments. Both share one range of ids: an offer of one class is its own
// only segment, and Problem.Segments follow the last offer. A segment has a kind, watts and row coefficients like an
// offer, so the code that packs or prices one class need not tell them apart.

// segment is an entry of Problem.Segments as an offer of one class, with its share of the revenue.
type segment struct {
	decide.Offer
	on    []decide.NodeUse
	first bool // The first segment stands for the job in rows that count jobs.
}

// span holds the sums over the segments of an offer across classes.
type span struct {
	from, to     int     // These bound the ids of its segments.
	zones        []int   // These are the caps above any segment, inner ones first.
	watts        []int64 // watts is the draw above idle in each of zones.
	rows         []int   // These are the soft rows that see any segment, ascending.
	coefficients []int64 // coefficients is parallel to rows.
	wide         []int   // These are the rows that are counted column by column.
	shapeHash    uint64  // shapeHash covers the segments' classes and widths.
	nodesHash    uint64  // nodesHash covers their nodes too.
	firstAlike   int32   // firstAlike is the kind of the first offer with the same classes, widths and nodes.
}

// spanOf returns nil for an offer of one class and for a segment.
func (in *instance) spanOf(f int) *span {
	if f < len(in.spans) {
		return in.spans[f]
	}
	return nil
}

// segmentsOf yields the segments of offer f, ascending by class.
func (in *instance) segmentsOf(f int) iter.Seq[int] {
	return func(yield func(int) bool) {
		seg, end := f, f+1
		if sp := in.spanOf(f); sp != nil {
			seg, end = sp.from, sp.to
		}
		for seg < end && yield(seg) {
			seg++
		}
	}
}

func (in *instance) segmentCount(f int) int {
	if sp := in.spanOf(f); sp != nil {
		return sp.to - sp.from
	}
	return 1
}

// segment returns the figures of a segment.
func (in *instance) segment(seg int) *decide.Offer {
	if n := len(in.p.Offers); seg >= n {
		return &in.segments[seg-n].Offer
	}
	return &in.p.Offers[seg]
}

// segmentIn returns the segment of offer f in a class, or None.
func (in *instance) segmentIn(f, class int) int {
	for seg := range in.segmentsOf(f) {
		if in.segment(seg).Class == class {
			return seg
		}
	}
	return decide.None
}

// fixedNodes returns the nodes that a segment must have, or nothing if the packing rule chooses them.
func (in *instance) fixedNodes(seg int) []decide.NodeUse {
	if n := len(in.p.Offers); seg >= n {
		return in.segments[seg-n].on
	}
	if job := &in.p.Jobs[in.p.Offers[seg].Job]; job.Current == seg {
		return job.On
	}
	return nil
}

// zonesOf yields each capped zone above offer f, inner ones first, with the offer's watts above idle there.
func (in *instance) zonesOf(f int) iter.Seq2[int, int64] {
	return func(yield func(int, int64) bool) {
		sp, zones, watts := in.spanOf(f), in.above[in.p.Offers[f].Class], in.offW[f]
		if sp != nil {
			zones = sp.zones
		}
		for i, z := range zones {
			if sp != nil {
				watts = sp.watts[i]
			}
			if !yield(z, watts) {
				return
			}
		}
	}
}

// rowsOf returns the soft rows that see offer f.
func (in *instance) rowsOf(f int) []int {
	if sp := in.spanOf(f); sp != nil {
		return sp.rows
	}
	return in.scope[in.p.Offers[f].Class]
}

// wideRowsOf returns those of rowsOf that are counted column by column. The instance must have such rows.
func (in *instance) wideRowsOf(f int) []int {
	if sp := in.spanOf(f); sp != nil {
		return sp.wide
	}
	return in.wide[in.p.Offers[f].Class]
}

// changeCost is the one-off cost in micro for a job to change to offer f. Within the same classes that is a resize.
func (in *instance) changeCost(f int) int64 {
	p := in.p
	job := &p.Jobs[p.Offers[f].Job]
	switch {
	case job.Current == decide.None || job.Current == f:
		return 0
	case slices.EqualFunc(p.SegmentsOf(f), p.SegmentsOf(job.Current), func(a, b decide.Segment) bool { return a.Class == b.Class }):
		return job.ResizeMicro
	}
	return job.MigrateMicro
}

// compileSegments gives the segments their ids, watts and values, and sums their watts by zone.
func (in *instance) compileSegments() {
	p := in.p
	if len(p.Segments) == 0 {
		return
	}
	in.spans, in.segmented = make([]*span, len(p.Offers)), make([]bool, len(p.Classes))
	in.segments = make([]segment, 0, len(p.Segments))
	for len(in.segments) < len(p.Segments) {
		f := p.Segments[len(in.segments)].Offer
		o, list := &p.Offers[f], p.SegmentsOf(f)
		from := len(p.Offers) + len(in.segments)
		sp := &span{from: from, to: from + len(list)}
		watts := map[int]int64{}
		var width, booked int64
		for i, s := range list {
			width += s.Width
			revenue := mulDivCeil(o.NetMicroPerHour, width, o.Width) - booked // Rounding the running total keeps the sum exact.
			booked += revenue
			figures := decide.Offer{Job: o.Job, Class: s.Class, Width: s.Width, NetMicroPerHour: revenue, WattsMeter: s.WattsMeter, Unpaid: o.Unpaid}
			figures.OverdrawWatts = o.OverdrawWatts
			if o.PaidMicroPerHour > 0 {
				figures.PaidMicroPerHour = mulDivCeil(o.PaidMicroPerHour, s.Width, o.Width)
			}
			in.segments = append(in.segments, segment{Offer: figures, on: s.On, first: i == 0})
			seg := from + i
			in.segmented[s.Class] = true
			in.offW[seg] = s.WattsMeter - s.Width*p.Classes[s.Class].IdleWatts
			in.value[seg] = revenue*1000 - in.offW[seg]*in.tariff(s.Class)
			in.offW[f] += in.offW[seg]
			in.value[f] += in.value[seg]
			for _, z := range in.above[s.Class] {
				watts[z] += in.offW[seg]
			}
		}
		in.value[f] -= spread(in.changeCost(f), p.Policy.HorizonMinutes)
		sp.zones = slices.Sorted(maps.Keys(watts))
		slices.Reverse(sp.zones)
		for _, z := range sp.zones {
			sp.watts = append(sp.watts, watts[z])
		}
		in.spans[f] = sp
	}
}

// spanFitsAlone reports whether an offer across classes could run on a parked fleet.
func (in *instance) spanFitsAlone(f int) bool {
	for seg := range in.segmentsOf(f) {
		o := in.segment(seg)
		if class := &in.p.Classes[o.Class]; !class.Trainable || o.Width > class.Devices || !in.packs(o.Class, []int{seg}) {
			return false
		}
	}
	for z, watts := range in.zonesOf(f) {
		if watts > in.capZ[z] {
			return false
		}
	}
	return true
}

// addSpanKinds makes an offer across classes usable. Its own kind comes after those of its segments, so that one pass
// over the kinds can sum their prices.
func (in *instance) addSpanKinds(f int, classes []offerClass, table map[kindKey]int32) {
	for seg := range in.segmentsOf(f) {
		o := in.segment(seg)
		if len(in.fixedNodes(seg)) == 0 {
			in.kind[seg] = in.kindOf(&classes[o.Class], o, table)
			continue
		}
		in.kind[seg] = int32(len(in.kinds))
		in.kinds = append(in.kinds, kind{class: o.Class, width: o.Width, fits: true, held: seg})
		in.gangs[o.Class] = classes[o.Class].nodes
	}
	o := &in.p.Offers[f]
	in.kind[f], in.usable[f] = int32(len(in.kinds)), true
	in.kinds = append(in.kinds, kind{class: o.Class, width: o.Width, held: decide.None, span: in.spans[f]})
}

// finishSpans sums the segments' row coefficients and places, and finds the offers that are alike.
func (in *instance) finishSpans() {
	firstAlike := map[string]int32{}
	for f, sp := range in.spans {
		if sp == nil {
			continue
		}
		in.sumRows(sp)
		shape, nodes := in.encodeSegments(f)
		sp.shapeHash, sp.nodesHash = hashOf(shape), hashOf(nodes)
		if !in.usable[f] {
			continue
		}
		k := &in.kinds[in.kind[f]]
		for seg := range in.segmentsOf(f) {
			k.uses = append(k.uses, in.placesAt(seg)...)
		}
		if firstAlike[string(nodes)] == 0 {
			firstAlike[string(nodes)] = in.kind[f]
		}
		sp.firstAlike = firstAlike[string(nodes)]
	}
}

func (in *instance) sumRows(sp *span) {
	sums := map[int]int64{}
	for seg := sp.from; seg < sp.to; seg++ {
		for _, r := range in.scope[in.segment(seg).Class] {
			sums[r] += in.offerRow(r, seg)
		}
	}
	sp.rows = slices.Sorted(maps.Keys(sums))
	for _, r := range sp.rows {
		sp.coefficients = append(sp.coefficients, sums[r])
		if in.rows[r].special {
			sp.wide = append(sp.wide, r)
		}
	}
}

// encodeSegments encodes the classes and widths of offer f, without and with its nodes.
func (in *instance) encodeSegments(f int) (shape, nodes []byte) {
	pair := func(to []byte, id int, devices int64) []byte {
		return binary.AppendVarint(binary.AppendVarint(to, int64(id)), devices)
	}
	for _, s := range in.p.SegmentsOf(f) {
		shape = pair(shape, s.Class, s.Width)
		nodes = pair(nodes, s.Class, -s.Width) // The sign tells a class from a node.
		for _, u := range s.On {
			nodes = pair(nodes, u.Node, u.Devices)
		}
	}
	return shape, nodes
}

func hashOf(data []byte) uint64 {
	h := fnv.New64a()
	h.Write(data)
	return h.Sum64()
}
