package leader

import (
	"slices"

	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// asicMode notices that a mining ASIC has changed its power mode. A steady reading takes minutes, and a cap cannot
// wait so long for a higher draw.
type asicMode struct {
	exceeded bool // The last sample showed a higher draw than the machine counts with.
	// outdated says that the next steady level replaces the reading, however little it differs.
	outdated bool
	// profileRate says that the outdated reading has a measured draw, but still the profile's rate.
	profileRate bool
	// rated is the last Sample.Rated that the machine gave, and switchedAt the real time of its last change.
	rated      int64
	switchedAt workload.Instant
}

// switchSpread is the time over which agents report a change that several machines made at once.
const switchSpread = 4 * DrawsEvery

// restartSwitched measures anew the ASICs that have changed their mode. Those that changed together get their readings
// in one round, so that no decision ranks them by the order in which their agent polls them.
func (r *Readings) restartSwitched(now workload.Instant) {
	var recent []subject
	switched := false
	for _, p := range r.devices { // All recent series go or none, so the order does not matter.
		if p.asic == nil || p.shown.Rated == 0 {
			continue
		}
		m := &p.asic.mode
		if m.rated != 0 && !sameRated(p.shown.Rated, m.rated) {
			m.switchedAt, m.outdated, switched = now, true, true
		}
		m.rated = p.shown.Rated
		if m.outdated && now.Sub(m.switchedAt) < switchSpread {
			recent = append(recent, p.subjects[0])
		}
	}
	if switched {
		for _, s := range recent {
			r.restartSeries(s)
		}
	}
}

// followModes raises the readings of the ASICs that draw more than they count with.
func (r *Readings) followModes(lists readingLists, now workload.Instant) {
	rater := lists.view.Rater(lists.view.Policy)
	for _, d := range r.roster.Devices {
		p := r.devices[d.ID]
		_, justRead := lists.changed[owner{device: d.ID}]
		if p == nil || p.asic == nil || p.shown.Hashrate < 0 || justRead {
			continue
		}
		subject := p.subjects[0]
		raised, rose := p.asic.mode.observe(rater.Rate(d), p.asic.option, subject.setting, p.shown)
		if !rose {
			continue
		}
		r.restartSeries(subject) // No reading may span two modes.
		list := lists.of(subject.owner)
		if raised.Hashrate > 0 {
			raised.Setting, raised.At = subject.setting, now
			lists.changed[subject.owner] = list.With(raised)
		} else if i := list.Index(subject.setting, subject.release); i >= 0 {
			lists.changed[subject.owner] = slices.Delete(slices.Clone(list), i, i+1)
		}
	}
}

// observe takes a sample's figures, and reports whether the draw has risen. The reading that it returns serves until
// a steady one. It is zero if the machine restarts in another mode, and so counts like a new one.
func (m *asicMode) observe(rating state.Rating, o market.Option, setting market.Setting, shown market.Reading) (market.Reading, bool) {
	own, read := rating.Own.Find(setting)
	switched := read && own.Watts == 0 && shown.Rated != 0 && !sameRated(shown.Rated, own.Rated)
	m.outdated = m.outdated || switched
	counted, watts := rating.Measure(o), rating.DrawAt(o, shown)
	if counted.Hashrate == 0 {
		return market.Reading{}, false // Its first trial must not end with the rate of a start.
	}
	if shown.Hashrate == 0 {
		m.exceeded = false
		return market.Reading{}, switched && watts > counted.Watts
	}
	// Without a higher rate, a new machine's draw shows a wrong profile and no other mode. Caps need even a small correction.
	wrongProfile := shown.Watts > 0 && !read && !falls(counted.Hashrate, shown.Hashrate)
	margin := jump
	if wrongProfile {
		margin = agreement
	}
	exceeds := watts > counted.Watts.Share(workload.One+margin, workload.Up) && (shown.Watts > 0 || own.Watts == 0)
	rose := (exceeds && m.exceeded) || (switched && watts > counted.Watts)
	m.exceeded = exceeds && !rose
	if !rose {
		return market.Reading{}, false
	}
	m.outdated, m.profileRate = true, wrongProfile
	// The rate may still climb. The machine keeps its efficiency meanwhile, so that no price stops it.
	expected := workload.MulDiv(counted.Hashrate, int64(watts), int64(max(counted.Watts, 1)), workload.Down)
	if wrongProfile {
		expected = counted.Hashrate
	}
	shown.Hashrate = max(shown.Hashrate, expected)
	return shown, true
}

// sameRated reports whether two values of Sample.Rated stand for one power mode.
func sameRated(a, b int64) bool {
	return a == b || (a > 0 && b > 0 && !differs(a, b, agreement))
}
