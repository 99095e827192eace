package cluster

import (
	"fmt"
	"log/slog"
	"sync"
	"testing"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/parts/part"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/test/wait"
	"github.com/sluice-project/sluice/workload"
)

func TestWhatCountsAsAnOutage(t *testing.T) {
	start := moment{Wall: 1_800_000_000_000, Boot: "first", Uptime: time.Hour}
	later := func(d time.Duration) moment { return moment{start.Wall.Add(d), start.Boot, start.Uptime + d} }
	rebooted := func(d time.Duration) moment { return moment{start.Wall.Add(d), "second", time.Second} }
	crashed, stopped := sighting{moment: start}, sighting{start, true}
	for what, c := range map[string]struct {
		records []sighting
		now     moment
		want    time.Duration
	}{
		"a power cut":                  {[]sighting{crashed}, rebooted(70 * time.Second), 70 * time.Second},
		"a crash and a quick restart":  {[]sighting{crashed}, later(10 * time.Second), 0},
		"the shortest outage":          {[]sighting{crashed}, later(minOutage), minOutage},
		"the shortest orderly one":     {[]sighting{stopped}, later(minOrderlyOutage), minOrderlyOutage},
		"a crash, and then a stop":     {[]sighting{crashed, stopped}, later(time.Minute), time.Minute},
		"an orderly reboot":            {[]sighting{stopped}, rebooted(2 * time.Minute), 0},
		"a long orderly stop":          {[]sighting{stopped}, later(time.Hour), time.Hour},
		"a clock that was set forward": {[]sighting{crashed}, moment{start.Wall.Add(time.Hour), start.Boot, start.Uptime + time.Second}, 0},
		"a clock that was set back":    {[]sighting{crashed}, moment{start.Wall.Add(-time.Hour), start.Boot, start.Uptime + time.Minute}, time.Minute},
		"a lost majority":              {[]sighting{stopped, crashed, {}}, later(time.Minute), time.Minute},
		"one server was away":          {[]sighting{crashed, {moment: later(time.Hour)}}, later(time.Hour + time.Second), 0},
	} {
		var records []*sluicev1.LastLed
		for _, s := range c.records {
			records = append(records, s.describe(c.now))
		}
		var got time.Duration
		if outage, happened := outageOf(records, c.now.Wall); happened {
			got = outage.Until.Sub(outage.From)
		}
		expect.Equal(t, what, got, c.want)
	}
}

func TestAFollowerRemembersAGapForItsNewLeader(t *testing.T) {
	at := func(d time.Duration) moment { return moment{workload.Instant(1).Add(d), "boot", d} }
	var r ledRecord
	r.observe(at(0))
	expect.Equal(t, "a server without a past has a record", r.describe(at(time.Second)) != nil, false)
	r.observe(at(time.Hour))
	r.observe(at(time.Hour + time.Second))
	expect.Equal(t, "just after the gap", r.describe(at(time.Hour+time.Second)).GetAgoMs(), (time.Hour + time.Second).Milliseconds())
	r.observe(at(time.Hour + minOutage))
	expect.Equal(t, "later", r.describe(at(time.Hour+minOutage)).GetAgoMs(), 0)
}

func TestAStopIsOrderlyOnlyIfALeaderWasAtWork(t *testing.T) {
	start := reading{wall: 1_800_000_000 * time.Second, steady: time.Hour}
	for what, c := range map[string]struct {
		sawLeader bool
		stopAfter time.Duration
		orderly   bool
	}{
		"a stop under a leader":   {true, minOutage - time.Millisecond, true},
		"a stop during an outage": {true, minOutage, false},
		"no leader so far":        {false, 0, false},
	} {
		env, now := part.Env{Dir: t.TempDir(), Logger: slog.New(slog.DiscardHandler)}, start
		s := &Service{Env: env, wall: wallWatch{read: func() reading { return now }}}
		var want sighting
		if c.sawLeader {
			want = sighting{s.readMoment(), c.orderly}
			s.lastLed.observe(s.readMoment())
			expect.NoError(t, s.saveLastLed(s.lastLed.newest()))
		}
		now = reading{start.wall + c.stopAfter, start.steady + c.stopAfter}
		s.RecordStop()
		restarted := &Service{Env: env}
		restarted.loadLastLed()
		expect.Equal(t, what, restarted.lastLed.newest(), want)
	}
}

func TestALeaderLogsTheOutageThatItEndsOnce(t *testing.T) {
	t.Parallel()
	s, m := newDatedServer(t, 0)
	elect(t, s)
	now := moment{Wall: m.View().Wall}
	ago := func(d time.Duration) moment { return moment{Wall: now.Wall.Add(-d)} }
	outage := sighting{moment: ago(minOutage)}
	for _, last := range []sighting{{}, {moment: ago(minOutage - time.Millisecond)}, {ago(minOutage), true}, outage, outage} {
		s.lastLed.last = last
		expect.Equal(t, fmt.Sprintf("done with %+v", last), s.logOutage(t.Context(), now), true)
	}
	got := m.View().Outages
	if len(got) != 1 || got[0].From != outage.Wall || got[0].Until != now.Wall {
		t.Errorf("got the outages %+v, want one from %d until %d", got, outage.Wall, now.Wall)
	}
}

func TestALeaderSavesItsSignOfLifeForTheNextStart(t *testing.T) {
	t.Parallel()
	s, _ := newDatedServer(t, 0)
	elect(t, s)
	var running sync.WaitGroup
	running.Go(func() { _ = s.watchOutages(t.Context()) }) // It ends with the context's error.
	t.Cleanup(running.Wait)
	restarted := &Service{Env: s.Env}
	wait.Until(t, "a saved record", func() bool {
		restarted.loadLastLed()
		return restarted.lastLed.newest().Wall != 0
	})
	expect.Equal(t, "it hears another leader", s.hearsLeader(), false)
}
