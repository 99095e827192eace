//go:build linux

package shim

import (
	"cmp"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/sys/unix"

	"github.com/sluice-project/sluice/test/expect"
)

func TestWhichSignalsOfAStopWaitForASave(t *testing.T) {
	const handler = 1000
	none := runningSave{}
	closed := runningSave{path: "model"}
	open := runningSave{path: "model", writers: []int{7}}
	for name, c := range map[string]struct {
		handler, unprotected int
		save                 runningSave
		first, later         bool
	}{
		"no handler and no save":        {0, handler, none, false, false},
		"no handler":                    {0, 0, closed, true, false},
		"a training without a save":     {handler, trainingFactor*handler + 1, none, false, false},
		"a training beside a handler":   {handler, trainingFactor*handler + 1, closed, true, true},
		"either may have saved":         {handler, trainingFactor * handler, closed, false, true},
		"a possible training writes":    {handler, handler/sideFactor + 1, open, true, true},
		"a side process writes":         {handler, handler / sideFactor, open, false, true},
		"a side process does not write": {handler, handler / sideFactor, closed, false, false},
		"every process has a handler":   {handler, 0, open, false, false},
	} {
		w := &saveWait{handler: c.handler}
		find := func() runningSave { return c.save }
		got := []bool{w.delaysHandlers(c.unprotected, find), w.delaysRest(c.unprotected, find)}
		expect.Equal(t, name+": the first and the later signals wait", got, []bool{c.first, c.later})
	}
}

func TestASecondStopOnlyShortensTheWaitForASave(t *testing.T) {
	// The last quarter of a grace, and at most 5 s, is left for the job's end.
	for second, want := range map[time.Duration]time.Duration{time.Hour: 55 * time.Second, 8 * time.Second: 6 * time.Second} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			w := &saveWait{deadline: began.Add(time.Minute)}
			w.timer = time.NewTimer(time.Until(lastSignalAt(w.deadline, time.Minute)))
			w.shorten(second)
			<-w.timer.C
			expect.Equal(t, "the wait", time.Since(began), want)
			expect.Equal(t, "the deadline", w.deadline.Sub(began), min(second, time.Minute))
		})
	}
}

func TestOnlyAJobWithTimeWaitsForItsSave(t *testing.T) {
	for name, c := range map[string]struct {
		k     *keeper
		grace time.Duration
		want  bool
	}{
		"a job":                       {&keeper{saves: new(saveScanner)}, time.Second, true},
		"no grace":                    {&keeper{saves: new(saveScanner)}, 0, false},
		"a hurried job":               {&keeper{saves: new(saveScanner), hurried: true}, time.Second, false},
		"a miner":                     {new(keeper), time.Second, false},
		"a job that reads its orders": {&keeper{saves: new(saveScanner), talk: &listener{told: true}}, time.Second, false},
	} {
		c.k.talk = cmp.Or(c.k.talk, new(listener))
		expect.Equal(t, name, c.k.mayWaitForSave(c.grace), c.want)
	}
}

func TestASecondStopChangesTheSignalThatStillWaits(t *testing.T) {
	for second, want := range map[unix.Signal]unix.Signal{unix.SIGTERM: unix.SIGTERM, unix.SIGUSR2: unix.SIGUSR1} {
		synctest.Test(t, func(t *testing.T) {
			until := time.Now().Add(time.Hour)
			k := &keeper{ended: true, until: until, termed: true, wait: &saveWait{held: unix.SIGUSR1, deadline: until, timer: time.NewTimer(time.Hour)}}
			k.mu.Lock()
			defer k.mu.Unlock()
			k.stopLocked(CauseOrder, int(second), time.Minute)
			k.reaped = true // The stop's timer then kills nothing.
			expect.Equal(t, "the signal", k.wait.held, want)
			expect.Equal(t, "the rest of the grace", time.Until(k.until), time.Minute)
		})
	}
}
