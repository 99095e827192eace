package api

import (
	"slices"
	"strings"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload"
)

const (
	manyLanes  = 60   // Above this, halls and then sites get one lane each.
	maxLanes   = 500  // It bounds the lanes that users may open.
	firstRows  = 96   // So many devices get their own row by default.
	maxRows    = 2000 // It bounds the devices with their own row.
	wholeHall  = "/*"
	wholeSite  = "/**"
	hallOfNone = "(no site)"
)

// shownLane is a rack, or what is folded into one lane.
type shownLane struct {
	key   string
	lanes []*pastLane
	open  bool
}

func (k laneKey) hall() string {
	names := make([]string, 0, 2)
	for _, n := range [...]string{string(k.Site), string(k.Place.Hall)} {
		if n != "" {
			names = append(names, n)
		}
	}
	if len(names) == 0 {
		return hallOfNone
	}
	return strings.Join(names, "/")
}

// String is the key by which addresses of the page name the lane.
func (k laneKey) String() string {
	return k.hall() + "/" + orDash(string(k.Rack)) + "/" + string(k.model)
}

// levels are the ways to fold lanes, the finest first.
var levels = [...]func(*pastLane) string{
	func(l *pastLane) string { return l.laneKey.String() },
	func(l *pastLane) string { return l.laneKey.hall() + wholeHall },
	func(l *pastLane) string { return string(l.Site) + wholeSite },
}

// foldLanes joins lanes with one key, in the order of their first ones.
func foldLanes(lanes []*pastLane, key func(*pastLane) string) []*shownLane {
	at := map[string]*shownLane{}
	var out []*shownLane
	for _, l := range lanes {
		k := key(l)
		s := at[k]
		if s == nil {
			s = &shownLane{key: k}
			at[k] = s
			out = append(out, s)
		}
		s.lanes = append(s.lanes, l)
	}
	for _, s := range out {
		if len(s.lanes) == 1 { // a hall of one rack is that rack
			s.key = s.lanes[0].laneKey.String()
		}
	}
	return out
}

// chooseLanes decides what gets its own lane: racks while they are few, otherwise halls or sites, except
// those that the user opened. An open rack shows every device.
func chooseLanes(lanes []*pastLane, choice string, all bool) (shown []*shownLane, refused []string) {
	chosen := map[string]bool{}
	for one := range strings.SplitSeq(choice, ",") {
		if one != "" {
			name, closed := strings.CutPrefix(one, "!")
			chosen[name] = !closed
		}
	}
	shown = foldLanes(lanes, levels[0])
	if all {
		for _, s := range shown {
			s.open = true
		}
		return shown, nil
	}
	level := 0
	for next := 1; next < len(levels) && len(shown) > manyLanes; next++ {
		if coarser := foldLanes(lanes, levels[next]); len(coarser) > 1 || len(shown) > maxLanes {
			shown, level = coarser, next
		}
	}
	for ; level > 0; level-- {
		var finer []*shownLane
		total := len(shown)
		for _, s := range shown {
			parts := []*shownLane{s}
			if len(s.lanes) > 1 && chosen[s.key] {
				if parts = foldLanes(s.lanes, levels[level-1]); total+len(parts) > maxLanes {
					parts, refused = []*shownLane{s}, append(refused, s.key)
				}
				total += len(parts) - 1
			}
			finer = append(finer, parts...)
		}
		shown = finer
	}
	return shown, append(refused, openRacks(shown, chosen)...)
}

// openRacks expands the racks that the user opened, and the first few. GPU racks come first, because
// their use changes most.
func openRacks(shown []*shownLane, chosen map[string]bool) (refused []string) {
	free, rows := firstRows, 0
	if len(shown) > manyLanes {
		free = 0
	}
	order := slices.Clone(shown)
	slices.SortStableFunc(order, func(a, b *shownLane) int {
		return workload.CompareBool(b.lanes[0].kind == workload.GPU, a.lanes[0].kind == workload.GPU)
	})
	for _, s := range order {
		if len(s.lanes) > 1 {
			continue
		}
		n := len(s.lanes[0].devices)
		open, asked := chosen[s.key]
		if !asked {
			open = n <= free
		}
		if open && rows+n > maxRows {
			open, refused = false, append(refused, s.key)
		}
		s.open = open
		if open {
			rows += n
			if !asked {
				free -= n
			}
		}
	}
	return refused
}

// message adds up what is folded into the lane.
func (s *shownLane) message() *sluicev1.FleetLane {
	first := s.lanes[0]
	m := &sluicev1.FleetLane{Key: s.key, Site: string(first.Site), Hall: string(first.Place.Hall), Rack: string(first.Rack), Model: string(first.model), Kind: string(first.kind), Open: s.open}
	sum := &pastLane{}
	for _, l := range s.lanes {
		m.Devices += int64(len(l.devices))
		m.Watts += l.watts
		for i := range l.activities {
			f := sum.of(l.activities[i].activity)
			f.ordered += l.activities[i].ordered
			for k, n := range l.activities[i].count {
				f.count[k] += n
			}
		}
		for k := range l.draw {
			sum.draw[k] += l.draw[k]
			sum.net[k] += l.net[k]
		}
		if l.model != first.model {
			m.Model = ""
		}
		if l.Place.Hall != first.Place.Hall {
			m.Hall = ""
		}
	}
	if len(s.lanes) > 1 {
		m.Rack, m.Racks = "", int64(len(s.lanes))
	}
	slices.SortFunc(sum.activities, func(a, b activityCount) int { return a.activity.compare(b.activity) })
	for _, f := range sum.activities {
		m.Uses = append(m.Uses, &sluicev1.FleetUse{Use: string(f.use), Coin: string(f.coin), Defies: f.defies, Ordered: f.ordered})
	}
	m.Past = sum.stretches()
	return m
}

// stretches are the steps at which something changed.
func (l *pastLane) stretches() []*sluicev1.FleetStretch {
	watts, net := prefixSums(l.draw), prefixSums(l.net)
	counts := make([]int64, len(l.activities))
	var out []*sluicev1.FleetStretch
	for k := range pastSteps {
		changed := k == 0 || watts[k] != watts[k-1] || net[k] != net[k-1]
		for i := range l.activities {
			changed = changed || l.activities[i].count[k] != 0
			counts[i] += int64(l.activities[i].count[k])
		}
		if changed {
			out = append(out, &sluicev1.FleetStretch{Step: int64(k), Devices: slices.Clone(counts), Watts: watts[k], Net: net[k]})
		}
	}
	return out
}

// prefixSums accumulates differences. It rounds the sums to the shades that a chart can show, so that a
// nearly constant value forms one stretch.
func prefixSums(d [pastSteps + 1]int64) (out [pastSteps]int64) {
	var sum, most int64
	for k := range out {
		sum += d[k]
		out[k] = sum
		most = max(most, sum, -sum)
	}
	shade := max(most/shadesOfSum, 1)
	for k, v := range out {
		out[k] = v / shade * shade
	}
	return out
}
