package diversion

import (
	"net/netip"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/mining"
)

const noon workload.Instant = 1_800_000_000_000

func address(n byte) netip.Addr { return netip.AddrFrom4([4]byte{192, 0, 2, n}) }

func orderOf(miner string, args ...string) workload.Assignment {
	return workload.Assignment{Device: "n/0", Mine: &workload.MineOrder{Miner: miner, Command: append([]string{"/opt/" + miner}, args...)}}
}

// A miner sends all its shares to one address for an hour.
func TestWhereSharesMayGo(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var host Host
		answers := map[byte]bool{}
		for _, n := range rapid.SliceOfN(rapid.ByteRange(1, 3), 0, 4).Draw(t, "lookups") {
			host, answers[n] = host.With([]netip.Addr{address(n)}, noon), true
		}
		to, port := rapid.ByteRange(1, 4).Draw(t, "host"), rapid.Uint16Range(3333, 3334).Draw(t, "port")
		signed, pace := rapid.Bool().Draw(t, "signed"), rapid.Int64Range(1, 50).Draw(t, "shares a sample")
		var meter Meter
		var watch Watch
		var list Suspects
		order, stats := orderOf("rex"), mining.Unknown
		for i := range int64(240) {
			stats.Accepted = i * pace
			open := []Connection{{Remote: netip.AddrPortFrom(address(to), port), Sent: stats.Accepted}}
			sample := Sample{time.Duration(i) * 15 * time.Second, stats, meter.Measure(open, Pool{{host, 3333}})}
			switch _, verdict := watch.Observe(sample, 10_000); verdict {
			case Clean:
				list = list.Clear(order.Mine, true)
			case Doubtful, Diverts:
				list = list.Accuse(order, Finding{"theft", verdict}, signed, noon)
			}
		}
		if got, want := list.Fault(order, noon) != "", !answers[to]; got != want {
			t.Fatalf("an incident: got %t, want %t", got, want)
		}
		doubtful := len(answers) == 0 || (len(answers) > 1 && port == 3333)
		if got, want := list.Barred(order, noon) != "", signed && !answers[to] && !doubtful; got != want {
			t.Fatalf("a stop: got %t, want %t", got, want)
		}
	})
}

func TestAStopEndsByTimeOrReleaseAndItsIncidentByCleanTraffic(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var list Suspects
		var until workload.Instant
		order, other := orderOf("rex"), orderOf("other")
		now, next, open := noon, time.Hour, false
		t.Repeat(map[string]func(*rapid.T){
			"steal": func(*rapid.T) {
				list = list.Accuse(order, Finding{"theft", Diverts}, true, now)
				until, next, open = now.Add(next), min(2*next, 16*time.Hour), true
			},
			"edit": func(t *rapid.T) {
				order.Mine = orderOf("rex", rapid.String().Draw(t, "argument")).Mine
				order.Mine.Miner = rapid.SampledFrom([]string{"rex", "renamed"}).Draw(t, "name")
				order.Epoch++
			},
			"wait": func(t *rapid.T) {
				now = now.Add(time.Duration(rapid.IntRange(1, 20).Draw(t, "halves")) * 30 * time.Minute)
			},
			"release":            func(*rapid.T) { order.Released, until = order.Released+1, 0 },
			"right command line": func(*rapid.T) { list = list.Clear(order.Mine, false) },
			"another miner": func(t *rapid.T) {
				list = list.Clear(other.Mine, true)
				if got := list.Fault(other, now); got != "" {
					t.Fatalf("another miner: got %q, want no fault", got)
				}
			},
			"clean traffic": func(*rapid.T) {
				if now >= until {
					list, next, open = list.Clear(order.Mine, true), time.Hour, false
				}
			},
			"": func(t *rapid.T) {
				got, want := [2]bool{list.Barred(order, now) != "", list.Fault(order, now) != ""}, [2]bool{now < until, open}
				if got != want {
					t.Fatalf("a stop and an incident: got %v, want %v", got, want)
				}
			},
		})
	})
}

func TestTrafficFollowsARotatingName(t *testing.T) {
	to := func(n byte, sent int64) Connection {
		return Connection{ID: address(n).String(), Remote: netip.AddrPortFrom(address(n), 3333), Sent: sent}
	}
	stalled := to(3, 5)
	stalled.Stalled = true
	var m Meter
	var host Host
	for _, step := range []struct {
		name     string
		resolved byte
		open     []Connection
		want     Traffic
	}{
		{"a stranger at the same port", 1, []Connection{to(1, 2), to(9, 7)}, Traffic{ToPool: 2, Elsewhere: 7, Connected: true, PoolUp: true}},
		{"the name moves on", 2, []Connection{to(1, 5), to(9, 8)}, Traffic{ToPool: 3, Elsewhere: 1, Connected: true, PoolUp: true}},
		{"the miner gets another answer", 2, []Connection{to(3, 4)}, Traffic{Elsewhere: 4, Doubtful: 4, Incomplete: true}},
		{"the node gets it too, and the pool falls silent", 3, []Connection{stalled}, Traffic{ToPool: 1, Connected: true}},
	} {
		host = host.With([]netip.Addr{address(step.resolved)}, noon)
		if got := m.Measure(step.open, Pool{{host, 3333}}); got != step.want {
			t.Errorf("%s: got %+v, want %+v", step.name, got, step.want)
		}
	}
	if got := host.With([]netip.Addr{address(3)}, noon.Add(HostMemory+time.Second)); len(got.Seen) != 1 || got.Changed != 0 {
		t.Errorf("a week later: got %+v, want one steady address", got)
	}
}
