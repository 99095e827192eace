package api

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/metering"
	"github.com/sluice-project/sluice/workload"
)

const (
	pastSteps     = 288   // five minutes each, of a day
	pastReads     = 4096  // devices that are read at a time: the books are closed to others meanwhile
	maxDeviceRows = 20000 // devices of one answer, where all are asked for
	shadesOfSum   = 64    // how finely the draw and the net of a lane are told

	pastLate = 15 * time.Second // A large fleet's history may be this stale, so that browsing is instant.
)

// fleetPast is what devices did, by rack and model, in steps of equal length.
type fleetPast struct {
	from, to workload.Instant
	lanes    []*pastLane // by place and model
	energy   []*sluicev1.PriceStep
}

type laneKey struct {
	metering.Place
	model workload.ModelName
}

func (k laneKey) compare(o laneKey) int {
	return cmp.Or(k.Place.Compare(o.Place), cmp.Compare(k.model, o.model))
}

// pastLane stores differences: a value is added at the step where it begins, and subtracted where it
// ends.
type pastLane struct {
	laneKey
	kind       workload.DeviceKind
	devices    []workload.DeviceID
	activities []activityCount // few, and searched in order
	watts      int64           // now
	able       int64           // It counts the devices available to jobs now.
	trains     int64           // It counts those of them that train.
	draw       [pastSteps + 1]int64
	net        [pastSteps + 1]int64 // per hour
	could      [pastSteps + 1]int64 // It counts the devices available to jobs.
}

type activityCount struct {
	activity
	ordered int64
	count   [pastSteps + 1]int32
}

func (l *pastLane) of(f activity) *activityCount {
	for i := range l.activities {
		if l.activities[i].activity == f {
			return &l.activities[i]
		}
	}
	l.activities = append(l.activities, activityCount{activity: f})
	return &l.activities[len(l.activities)-1]
}

// step is the first one whose middle is not before an instant.
func (p *fleetPast) step(at workload.Instant) int {
	length := int64(p.to - p.from)
	if at <= p.from || length <= 0 {
		return 0
	}
	// k with from + (k+1/2)*length/steps >= at
	return int(min((2*pastSteps*int64(at-p.from)+length-1)/(2*length), pastSteps))
}

func (p *fleetPast) addInterval(l *pastLane, iv *ledger.Interval) {
	to := iv.To
	if to == 0 {
		to = p.to
	}
	a, b := p.step(iv.From), p.step(to)
	if b <= a {
		return
	}
	f := l.of(activityOf(l.kind, iv.Use, iv.Defies))
	f.count[a]++
	f.count[b]--
	if l.kind == workload.GPU && couldTrain(iv) {
		l.could[a]++
		l.could[b]--
	}
	l.draw[a] += iv.Watts
	l.draw[b] -= iv.Watts
	if length := int64(to - iv.From); length > 0 {
		net := workload.MulDiv(int64(iv.Revenue-iv.Energy), workload.HourMillis, length, workload.Down)
		l.net[a] += net
		l.net[b] -= net
	}
}

// couldTrain reports whether a GPU was available to jobs during an interval, as far as the ledger
// shows. The ledger records why a GPU rested, but not what kept it at its work.
func couldTrain(iv *ledger.Interval) bool {
	switch iv.Use.Kind {
	case workload.Training, workload.Draining:
		return true
	case workload.Mining, workload.Parked:
		switch iv.Reason.Code {
		case workload.CodeForeign:
			return iv.Reason.Text(workload.FigGuest) != "" // The owner of a filled node can use it.
		case workload.CodeOverride, workload.CodeUnhealthy, workload.CodePartitioned, workload.CodeSilent, workload.CodeNoProfile,
			workload.CodeStartFailed:
			return false
		}
		return true
	}
	return false
}

// readPast reads what devices did since an instant; a server that has just started has no
// day to show, so that its past begins with the first record.
func (o *operator) readPast(f *fleet, ids []workload.DeviceID, hours int64) *fleetPast {
	now, _ := o.clock(f.View)
	p := &fleetPast{from: now - workload.Instant(hours)*workload.HourMillis, to: now}
	first := now
	o.core.Book(func(b *ledger.Book) {
		for _, at := range b.Joined { // the least: order does not matter
			first = min(first, at)
		}
	})
	if whole := p.to - p.from; p.to-first < whole*6/10 {
		p.from = min(first, now-workload.Instant(60_000))
	}
	o.core.Book(func(b *ledger.Book) { p.energy = priceSteps(b, p.from) })
	lanes := map[laneKey]*pastLane{}
	for ids := range slices.Chunk(ids, pastReads) {
		o.core.Book(func(b *ledger.Book) {
			for _, id := range ids {
				d := f.View.Devices.Ref(id)
				if d == nil {
					continue
				}
				k := laneKey{metering.Place{Site: d.Site, Hall: d.Hall, Rack: d.Rack}, d.Model}
				l := lanes[k]
				if l == nil {
					l = &pastLane{laneKey: k, kind: d.Kind}
					lanes[k] = l
				}
				l.devices = append(l.devices, id)
				l.of(activityOf(d.Kind, cmp.Or(d.Assigned, d.Use), false)).ordered++
				closed := b.Closed[id]
				for i := range closed {
					if closed[i].To > p.from {
						p.addInterval(l, &closed[i])
					}
				}
				if iv, ok := b.Peek(id); ok {
					p.addInterval(l, &iv)
				}
			}
		})
	}
	for _, l := range lanes {
		for _, id := range l.devices {
			d := f.View.Devices.Ref(id)
			watts, _ := f.Watts(d, f.Sample(d))
			l.watts += watts
			if f.trainable(d) {
				l.able++
				if f.View.AsSeen(d).Use.Kind == workload.Training {
					l.trains++
				}
			}
		}
		p.lanes = append(p.lanes, l)
	}
	slices.SortFunc(p.lanes, func(a, b *pastLane) int { return a.compare(b.laneKey) })
	return p
}

func (o *operator) GetFleetPast(_ context.Context, req *sluicev1.GetFleetPastRequest) (*sluicev1.FleetPast, error) {
	hours, err := hoursOf(req.GetHours(), maxTimelineHours)
	if err != nil {
		return nil, err
	}
	v := o.core.View()
	at := scopeOf(req.GetScope())
	var p *fleetPast
	if ids, named := at.devices(v); named {
		p = o.readPast(o.fleet(v), ids, hours)
	} else {
		p = o.pasts.get(fmt.Sprint(hours), func() *fleetPast { return o.readPast(o.fleet(v), v.DeviceIDs(), hours) })
	}
	lanes := make([]*pastLane, 0, len(p.lanes))
	devices := 0
	for _, l := range p.lanes {
		if at.has(l.Place) {
			lanes = append(lanes, l)
			devices += len(l.devices)
		}
	}
	if req.GetSingly() && devices > maxDeviceRows {
		return nil, workload.Errorf(workload.Invalid, "%d devices are too many for one response: the limit is %d", devices, maxDeviceRows).Hint("set scope to one site, hall or rack")
	}
	shown, refused := chooseLanes(lanes, req.GetOpen(), req.GetSingly())
	m := &sluicev1.FleetPast{FromMs: int64(p.from), ToMs: int64(p.to), Currency: v.Policy.Cluster().Currency, Steps: pastSteps, Refused: refused, Scope: req.GetScope()}
	m.Watts, m.Training, m.Able, m.Trainable = sumsOf(lanes)
	sites := map[string]bool{}
	for _, l := range lanes {
		sites[string(l.Site)] = true
	}
	for _, s := range p.energy { // they are shared
		if sites[s.Site] {
			m.Energy = append(m.Energy, s)
		}
	}
	var told []workload.DeviceID
	for _, l := range shown {
		if l.open {
			told = append(told, l.lanes[0].devices...)
		}
	}
	f := o.fleetOf(v, told)
	for _, l := range shown {
		lane := l.message()
		if l.open {
			lane.Past, lane.Rows = nil, o.deviceRows(f, l.lanes[0].devices, p.from)
		}
		m.Lanes = append(m.Lanes, lane)
	}
	return m, nil
}

// deviceRows returns one row for each device, with its history.
func (o *operator) deviceRows(f *fleet, ids []workload.DeviceID, from workload.Instant) []*sluicev1.FleetDevice {
	histories := make([][]ledger.Interval, len(ids))
	for from0 := 0; from0 < len(ids); from0 += pastReads {
		o.core.Book(func(b *ledger.Book) {
			for i := from0; i < min(from0+pastReads, len(ids)); i++ {
				histories[i] = b.History(ids[i], from)
			}
		})
	}
	out := make([]*sluicev1.FleetDevice, 0, len(ids))
	for i, id := range ids {
		d, ok := f.View.Devices.Get(id)
		if !ok {
			continue // it left meanwhile
		}
		out = append(out, f.device(d, intervals(histories[i], f.currency)))
	}
	return out
}

// device is the short form of gpu, with what it did.
func (f *fleet) device(d state.Device, did []*sluicev1.Interval) *sluicev1.FleetDevice {
	for _, iv := range did {
		iv.Defies = iv.Defies && !yielded(d.Kind, workload.UseKind(iv.Use))
	}
	d = *f.View.AsSeen(&d)
	watts, _ := f.Watts(&d, f.Sample(&d))
	m := &sluicev1.FleetDevice{Id: string(d.ID), Node: string(d.Node), Model: string(d.Model), Kind: string(d.Kind), Use: string(d.Use.Kind),
		Assigned: string(d.Assigned.Kind), Sim: d.Sim, Defies: d.Defies.Cause != "" && !yielded(d.Kind, d.Use.Kind), Watts: watts, Past: did}
	use := d.Use // or what it is on its way to
	if use.Kind != workload.Mining && use.Kind != workload.Training {
		use = d.Assigned
	}
	switch use.Kind {
	case workload.Mining:
		m.Option, m.Coin = string(use.Option), string(use.Option.Coin())
	case workload.Training:
		if use.Job != 0 {
			m.Job, m.Purpose = use.Job.String(), f.purpose(use.Job)
		}
	}
	return m
}

// sumsOf returns for each step the draw of the lanes, the devices that trained, and those that could.
func sumsOf(lanes []*pastLane) (watts, training, able []int64, trainable int64) {
	watts, training, able = make([]int64, pastSteps), make([]int64, pastSteps), make([]int64, pastSteps)
	var draw, trains, could [pastSteps + 1]int64
	var now int64
	for _, l := range lanes {
		for i, w := range l.draw {
			draw[i] += w
		}
		if l.kind != workload.GPU {
			continue
		}
		trainable, now = trainable+l.able, now+l.trains
		for k, n := range l.could {
			could[k] += n
		}
		for i := range l.activities {
			if l.activities[i].use == workload.Training {
				for k, n := range l.activities[i].count {
					trains[k] += int64(n)
				}
			}
		}
	}
	var w, n, all int64
	for i := range pastSteps {
		w, n, all = w+draw[i], n+trains[i], all+could[i]
		watts[i], training[i], able[i] = w, n, all
	}
	training[pastSteps-1], able[pastSteps-1] = now, trainable // the books do not tell all that keeps one from work
	return watts, training, able, trainable
}
