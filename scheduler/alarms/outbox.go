package alarms

import (
	"cmp"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/sluice-project/sluice/scheduler/notify"
	"github.com/sluice-project/sluice/scheduler/part"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

const (
	// gather is how long a first notice waits for others: a hall that fails fails in
	// hundreds of devices, one after the other.
	gather = 20 * time.Second
	// absence is how long a matter must be gone to be over. A new leader needs some of it to
	// measure again what the former one knew.
	absence = 30 * time.Second
	// pressing is the least time between two messages that hold something critical.
	pressing = 30 * time.Second
	// remindEvery is how often something critical is told again while nobody sees to it.
	remindEvery = time.Hour
	// forgetAfter bounds how long a matter that is over waits for a route that cannot be told.
	forgetAfter = 7 * 24 * time.Hour
	// firstRetry is doubled with each failure, up to lastRetry. Something critical does not wait longer.
	firstRetry = 15 * time.Second
	lastRetry  = 15 * time.Minute
	// mostNotices bounds one message, and mostChanges one command of the log.
	mostNotices = 1000
	mostChanges = 200
)

// outbox decides when which route is told what. It is a function of its calls, and all its
// instants are of the real clock. It compares how each matter stands with what each route has taken,
// so a new leader needs nothing but the log's copy to go on.
type outbox struct {
	state.Outbox
	desks  []*desk
	owners *notify.Route               // see seatOwners
	now    map[string]notify.Notice    // at the last look
	gone   map[string]workload.Instant // since when a matter is not seen
}

// desk is what this server alone knows of a route.
type desk struct {
	notify.Route
	id   string
	busy bool
	jobs workload.Instant // since when ends of jobs wait; 0: none does
	// matters are the keys that stand for an owner.
	matters map[string]bool

	err           error            // of the last try
	tries         int              // that failed in a row
	tried, failed workload.Instant // the last of them, and the first
}

// letter is a message on its way.
type letter struct {
	notify.Message
	desk   *desk
	stands map[string]state.Stand
	served state.Route // once it has arrived
}

func newOutbox(routes []notify.Route, v *state.View) *outbox {
	o := &outbox{Outbox: state.Outbox{Matters: map[string]state.Matter{}, Routes: map[string]state.Route{}}}
	maps.Copy(o.Matters, v.Outbox.Matters)
	for _, r := range routes {
		d := &desk{Route: r, id: r.Digest()}
		served, known := v.Outbox.Routes[d.id]
		if n := len(v.Finished); !known && n > 0 { // a new route hears of no past job
			served.Job, served.Ended = v.Finished[n-1], v.Jobs.At(v.Finished[n-1]).Ended
		}
		o.desks, o.Routes[d.id] = append(o.desks, d), served
	}
	return o
}

// presume stands in for the log of a cluster that was not raised, which keeps no outbox: orders and
// known warnings count as told, and what is critical is told once more.
func (o *outbox) presume(v *state.View, standing []notify.Notice, wall workload.Instant) {
	o.see(standing, wall)
	for key, m := range o.Matters { // each stands alone: order does not matter
		_, known := v.Incident(strings.TrimPrefix(key, "incident/"))
		if about := notify.About(m.About); about == notify.Orders || (about == notify.Warning && known) {
			m.Ripe, m.Told = true, map[string]state.Stand{}
			for _, d := range o.desks {
				m.Told[d.id] = m.Stand
			}
			o.Matters[key] = m
		}
	}
}

// see takes the incidents and orders that stand now.
func (o *outbox) see(standing []notify.Notice, wall workload.Instant) {
	o.seatOwners(standing, wall)
	o.now = make(map[string]notify.Notice, len(standing))
	for _, n := range standing {
		if !slices.ContainsFunc(o.desks, func(d *desk) bool { return d.hears(n.Key, n.About) }) {
			continue
		}
		m, known := o.Matters[n.Key]
		was, title := m.Stand, clip(n.Title)
		switch {
		case !known || was.Over || (n.About == notify.Orders && title != m.Title):
			m.Stand = state.Stand{Began: max(wall, was.Began+1), By: n.By}
		case n.By != "":
			m.Stand.By = n.By
		case n.About == notify.Critical && wall.Sub(m.Changed) >= remindEvery:
			m.Stand.By, m.Stand.Again = "", was.Again+1
		}
		if m.Stand != was { // texts hold figures that change at every look
			m.About, m.Title, m.Text, m.Next, m.Changed = string(n.About), title, clip(n.Text), clip(n.Next), wall
		}
		m.Ripe = m.Ripe || wall.Sub(m.Stand.Began) >= gather
		o.now[n.Key], o.Matters[n.Key] = n, m
	}
	gone := map[string]workload.Instant{}
	for key, m := range o.Matters { // each stands alone: order does not matter
		if _, stands := o.now[key]; stands {
			continue
		}
		gone[key] = cmp.Or(o.gone[key], wall)
		if !m.Stand.Over && wall.Sub(gone[key]) >= absence {
			m.Stand.Over, m.Changed = true, wall
			o.Matters[key] = m
		}
		owed := slices.ContainsFunc(o.desks, func(d *desk) bool { return d.busy || d.owed(key, m) })
		if m.Stand.Over && (!m.Ripe || !owed || wall.Sub(m.Changed) >= forgetAfter) {
			delete(o.Matters, key)
		}
	}
	o.gone = gone
}

// clip keeps a text whole characters, so that it reads back from the log as it is.
func clip(text string) string { return strings.ToValidUTF8(part.Clip(text), "") }

// owed reports whether a route has yet to hear how a matter stands. A warning that passes untold
// stays so. Something critical is told even then.
func (d *desk) owed(key string, m state.Matter) bool {
	told, heard := m.Told[d.id]
	if !d.hears(key, notify.About(m.About)) || (heard && told == m.Stand) {
		return false
	}
	return !m.Stand.Over || (heard && !told.Over) || notify.About(m.About) == notify.Critical
}

// due returns the letters to send now. Each has to come back to sent.
func (o *outbox) due(v *state.View, wall workload.Instant) (out []letter) {
	for _, d := range o.desks {
		if d.busy {
			continue
		}
		l, ripe := o.compose(d, v, wall)
		if len(l.Notices) == 0 {
			d.err, d.tries = nil, 0
		}
		every, retry := d.Every, min(firstRetry<<min(max(d.tries-1, 0), 10), lastRetry)
		if slices.ContainsFunc(l.Notices, func(n notify.Notice) bool { return n.About == notify.Critical && n.By == "" }) {
			every = min(every, pressing)
			if workload.KindOf(d.err) != workload.NotFound { // relays punish who keeps writing to a refused address
				retry = firstRetry
			}
		}
		if !ripe || within(o.Routes[d.id].Sent, every, wall) || (d.tries > 0 && within(d.tried, retry, wall)) {
			continue
		}
		for key := range l.stands { // each stands alone: order does not matter
			m := o.Matters[key]
			m.Ripe = true
			o.Matters[key] = m
		}
		d.busy = true
		out = append(out, l)
	}
	return out
}

// within reports whether a span from an instant on still lasts. An instant that lies ahead came
// from a wrong clock, and holds nothing back.
func within(from workload.Instant, span time.Duration, wall workload.Instant) bool {
	return from != 0 && wall.Sub(from).Abs() < span
}

// compose gathers what a route is owed. ripe says that some of it has waited long enough.
func (o *outbox) compose(d *desk, v *state.View, wall workload.Instant) (l letter, ripe bool) {
	l = letter{desk: d, stands: map[string]state.Stand{}, served: o.Routes[d.id]}
	for key, m := range o.Matters { // sorted below
		if _, stands := o.now[key]; d.owed(key, m) && (m.Ripe || stands) {
			l.Notices, ripe = append(l.Notices, o.notice(d, key, m)), ripe || m.Ripe
		}
	}
	slices.SortFunc(l.Notices, func(a, b notify.Notice) int {
		return cmp.Or(rank(a)-rank(b), cmp.Compare(a.At, b.At), cmp.Compare(a.Key, b.Key))
	})
	l.Notices = l.Notices[:min(len(l.Notices), mostNotices)] // the next letter has the others
	for _, n := range l.Notices {
		l.stands[n.Key] = o.Matters[n.Key].Stand
	}
	if d.Owners || !slices.Contains(d.About, notify.Jobs) {
		return l, ripe
	}
	ended := endedSince(v, l.served)
	if len(ended) == 0 {
		d.jobs = 0
		return l, ripe
	}
	d.jobs, l.LeftOut = cmp.Or(d.jobs, wall), max(len(ended)-mostNotices, 0)
	for _, id := range ended[l.LeftOut:] {
		j := v.Jobs.At(id)
		l.Notices, l.served.Job, l.served.Ended = append(l.Notices, jobNotice(j, wall)), id, j.Ended
	}
	return l, ripe || wall.Sub(d.jobs) >= gather
}

// endedSince lists the jobs that ended after those that a route has heard of, the earliest first.
func endedSince(v *state.View, served state.Route) []workload.JobID {
	for i, id := range slices.Backward(v.Finished) {
		if j, ok := v.Jobs.Get(id); !ok || (id == served.Job && j.Ended == served.Ended) || j.Ended < served.Ended {
			return v.Finished[i+1:]
		}
	}
	return v.Finished
}

// notice words a matter for a route, by what that route has heard of it.
func (o *outbox) notice(d *desk, key string, m state.Matter) notify.Notice {
	n := notify.Notice{ID: fmt.Sprintf("%s@%d", key, m.Stand.Began), Key: key, About: notify.About(m.About), Title: m.Title, Text: m.Text, Next: m.Next, At: int64(m.Changed)}
	if now, stands := o.now[key]; stands {
		n.Text, n.Next, n.Owner = clip(now.Text), clip(now.Next), now.Owner
	}
	told, heard := m.Told[d.id]
	switch {
	case m.Stand.Over:
		n.ID, n.Over, n.Late = n.ID+"/over", true, !heard || told.Began != m.Stand.Began
	case m.Stand.By != "":
		n.ID, n.By = fmt.Sprintf("%s/%d/%s", n.ID, m.Stand.Again, m.Stand.By), m.Stand.By
	case m.Stand.Again > 0:
		n.ID, n.Again = fmt.Sprintf("%s/%d", n.ID, m.Stand.Again), true
	}
	return n
}

func rank(n notify.Notice) int {
	order := []notify.About{notify.Critical, notify.Warning, notify.Orders, notify.Jobs}
	r := slices.Index(order, n.About)
	if n.Over || n.By != "" {
		r += len(order)
	}
	return r
}

// sent notes how a letter went. After a failure all of it is owed as before.
func (o *outbox) sent(l letter, err error, wall workload.Instant) {
	d := l.desk
	d.busy, d.err = false, err
	if err != nil {
		d.tries++
		if d.tries == 1 {
			d.failed = wall
		}
		d.tried = wall
		return
	}
	l.served.Sent, d.tries, d.jobs = wall, 0, 0
	o.Routes[d.id] = l.served
	for key, stand := range l.stands { // each stands alone: order does not matter
		if m, known := o.Matters[key]; known {
			told := map[string]state.Stand{} // views share the old one
			maps.Copy(told, m.Told)
			told[d.id], m.Told = stand, told
			o.Matters[key] = m
		}
	}
}

// trouble returns the failure of a route that has been failing for a minute, if there is one.
func (o *outbox) trouble(wall workload.Instant) workload.Condition {
	for _, d := range o.desks {
		if d.tries > 0 && wall.Sub(d.failed) >= time.Minute {
			return workload.Failure(d.err)
		}
	}
	return workload.Condition{}
}

// changes are the commands that make the log's outbox this one.
func (o *outbox) changes(logged state.Outbox) (out []state.OutboxChanged) {
	matters := differences(logged.Matters, o.Matters)
	for keys := range slices.Chunk(slices.Sorted(maps.Keys(matters)), mostChanges) {
		c := state.OutboxChanged{Matters: map[string]*state.Matter{}}
		for _, key := range keys {
			c.Matters[key] = matters[key]
		}
		out = append(out, c)
	}
	if routes := differences(logged.Routes, o.Routes); len(routes) > 0 {
		if len(out) == 0 {
			out = make([]state.OutboxChanged, 1)
		}
		out[len(out)-1].Routes = routes
	}
	return out
}

func differences[V any](from, to map[string]V) map[string]*V {
	out := map[string]*V{}
	for key, v := range to { // into a map: order does not matter
		if old, was := from[key]; !was || !reflect.DeepEqual(old, v) {
			out[key] = &v
		}
	}
	for key := range from { // likewise
		if _, stays := to[key]; !stays {
			out[key] = nil
		}
	}
	return out
}
