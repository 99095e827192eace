package notify

import (
	"slices"
	"time"
)

const (
	// gather is how long a first notice waits for others: a hall that fails fails in
	// hundreds of devices, one after the other.
	gather = 20 * time.Second
	// pressing is the least time between two messages that hold something critical.
	pressing = time.Minute
	// kept is how many notices wait for a route at most; the newest stay.
	kept = 1000
	// firstRetry is doubled with each failure, up to lastRetry.
	firstRetry = 15 * time.Second
	lastRetry  = 15 * time.Minute
)

// Outbox decides when a route is told what. It is a function of its calls.
type Outbox struct {
	Route
	waiting []Notice
	since   time.Time // of the first that waits
	sent    time.Time // newest message
	tries   int       // that failed in a row
	retry   time.Time // not before
	lost    int       // that did not fit
}

// Add notes something. What passes before it was told is not told at all.
func (o *Outbox) Add(n Notice, now time.Time) {
	if !slices.Contains(o.About, n.About) {
		return
	}
	if n.By != "" || n.Again { // of what nobody was told yet there is one word
		if i := slices.IndexFunc(o.waiting, func(w Notice) bool { return w.Key == n.Key && !w.Over }); i >= 0 {
			o.waiting[i].By = n.By
			return
		}
	}
	if n.Over {
		if i := slices.IndexFunc(o.waiting, func(w Notice) bool { return w.Key == n.Key && !w.Over }); i >= 0 {
			o.waiting = slices.Delete(o.waiting, i, i+1)
			return
		}
	} else if i := slices.IndexFunc(o.waiting, func(w Notice) bool { return w.Key == n.Key && w.Over }); i >= 0 {
		o.waiting = slices.Delete(o.waiting, i, i+1) // it is back before anybody heard that it was over
		return
	}
	if len(o.waiting) == 0 {
		o.since = now
	}
	if len(o.waiting) == kept {
		o.waiting = o.waiting[1:]
		o.lost++
	}
	o.waiting = append(o.waiting, n)
}

// Due returns what is to be told now, the most pressing first; nil: nothing yet.
func (o *Outbox) Due(now time.Time) (told []Notice, lost int) {
	if len(o.waiting) == 0 || now.Sub(o.since) < gather || now.Before(o.retry) {
		return nil, 0
	}
	every := o.Every
	if slices.ContainsFunc(o.waiting, func(n Notice) bool { return n.About == Critical && n.By == "" }) {
		every = min(every, pressing)
	}
	if !o.sent.IsZero() && now.Sub(o.sent) < every {
		return nil, 0
	}
	told = slices.Clone(o.waiting)
	slices.SortStableFunc(told, func(a, b Notice) int { return rank(a) - rank(b) })
	return told, o.lost
}

func rank(n Notice) int {
	r := slices.Index(abouts, n.About)
	if n.Over || n.By != "" {
		r += len(abouts)
	}
	return r
}

// Told notes how telling went. What came in meanwhile goes on waiting; what failed is told
// again, with what came since.
func (o *Outbox) Told(told []Notice, err error, now time.Time) {
	if err != nil {
		o.retry = now.Add(min(firstRetry<<min(o.tries, 10), lastRetry))
		o.tries++
		return
	}
	o.waiting = slices.DeleteFunc(o.waiting, func(n Notice) bool { return slices.Contains(told, n) })
	o.sent, o.since, o.tries, o.retry, o.lost = now, now, 0, time.Time{}, 0
}
