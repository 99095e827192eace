package verify

import (
	"iter"
	"math/big"
	"slices"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
)

// segment is what an offer takes of one class. An offer of one class is its own only segment.
type segment struct {
	*decide.Offer // These are the segment's own class, width, watts and share of the revenue.
	offer         int
	entry         *decide.Segment // entry is nil for an offer of one class.
}

// divide reads Problem.Segments. The first segments of an offer together get their share of its revenue by width,
// rounded up.
func (a *audit) divide() {
	p := a.p
	if len(p.Segments) == 0 {
		return
	}
	a.divided = make([][]segment, len(p.Offers))
	var before int64
	for i := range p.Segments {
		s := &p.Segments[i]
		o := p.Offers[s.Offer]
		if a.divided[s.Offer] == nil {
			before = 0
		}
		upTo := func(devices int64) int64 { return roundUp(mul(o.NetMicroPerHour, devices), o.Width).Int64() }
		own := &decide.Offer{Job: o.Job, Class: s.Class, Width: s.Width, WattsMeter: s.WattsMeter, NetMicroPerHour: upTo(before+s.Width) - upTo(before)}
		own.Unpaid, own.PaidMicroPerHour = o.Unpaid, roundUp(mul(o.PaidMicroPerHour, s.Width), o.Width).Int64()
		own.OverdrawWatts = o.OverdrawWatts
		a.divided[s.Offer] = append(a.divided[s.Offer], segment{own, s.Offer, s})
		before += s.Width
	}
}

func (a *audit) spans(f int) bool { return a.divided != nil && a.divided[f] != nil }

// segments yields the segments of offer f.
func (a *audit) segments(f int) iter.Seq[segment] {
	return func(yield func(segment) bool) {
		list := []segment{{Offer: &a.p.Offers[f], offer: f}}
		if a.spans(f) {
			list = a.divided[f]
		}
		for _, s := range list {
			if !yield(s) {
				return
			}
		}
	}
}

// heldNodes returns the nodes that a segment holds in the packing rule, if any.
func (a *audit) heldNodes(s segment) []decide.NodeUse {
	if s.entry != nil {
		return s.entry.On
	}
	if job := &a.p.Jobs[s.Job]; job.Current == s.offer {
		return job.On
	}
	return nil
}

// aboveIdle is the watts that a segment adds to its parked devices.
func (a *audit) aboveIdle(s segment) int64 {
	return s.WattsMeter - s.Width*a.p.Classes[s.Class].IdleWatts
}

// changeCost is what a running job pays for changing to offer f, in nano per hour.
func (a *audit) changeCost(f int) int64 {
	p := a.p
	job := &p.Jobs[p.Offers[f].Job]
	if job.Current == decide.None || job.Current == f {
		return 0
	}
	same := p.Offers[job.Current].Class == p.Offers[f].Class
	if same && a.divided != nil {
		same = slices.EqualFunc(a.divided[job.Current], a.divided[f], func(x, y segment) bool { return x.Class == y.Class })
	}
	if same {
		return a.hourly(job.ResizeMicro)
	}
	return a.hourly(job.MigrateMicro)
}

// earnings is the revenue of offer f less its energy above idle and its change cost, in nano per hour.
func (a *audit) earnings(f int) int64 {
	nano := a.p.Offers[f].NetMicroPerHour*1000 - a.changeCost(f)
	for s := range a.segments(f) {
		nano -= a.aboveIdle(s) * a.price(s.Class)
	}
	return nano
}

// offerAdds is what offer f adds to row r.
func (a *audit) offerAdds(r, f int) (sum *big.Int) {
	for s := range a.segments(f) {
		x := a.segmentAdds(r, s)
		if sum == nil {
			sum = x
		} else {
			sum.Add(sum, x)
		}
	}
	return sum
}

// spanRuns reports whether the classes, nodes and caps of a parked fleet have room for an offer across classes.
func (a *audit) spanRuns(f int) bool {
	p := a.p
	draw := map[int]int64{}
	for _, s := range a.divided[f] {
		class := &p.Classes[s.Class]
		if !class.Trainable || s.Width > class.Devices || !a.packable(s.Class, []segment{s}) {
			return false
		}
		for z := class.Zone; z != decide.None; z = p.Zones[z].Parent {
			draw[z] += a.aboveIdle(s)
			if p.Zones[z].CapW >= 0 && a.floor[z]+draw[z] > a.ceiling(z) {
				return false
			}
		}
	}
	return true
}
