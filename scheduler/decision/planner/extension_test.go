package planner

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// Ann's job started by its short limit, and now asks for two days.
func TestAnExtensionIsRefusedOnlyForAJobThatWouldHaveGoneFirst(t *testing.T) {
	for name, c := range map[string]struct {
		user       string
		limit      time.Duration
		afterStart bool
		holders    []string // Each has run a job of one GPU from the beginning.
		want       bool
	}{
		"her own longer job":                      {user: "ann", limit: 8 * time.Hour, want: true},
		"a job of the same sweep":                 {user: "ann", limit: time.Hour},
		"a job that came after the start":         {user: "ann", limit: 8 * time.Hour, afterStart: true},
		"a colleague's job of the same limit":     {user: "bob", limit: time.Hour, want: true},
		"a colleague who holds more GPUs":         {user: "bob", limit: 8 * time.Hour, holders: []string{"bob"}},
		"a colleague who holds as many":           {user: "bob", limit: 8 * time.Hour, holders: []string{"ann", "bob"}, want: true},
		"a colleague with a longer job than hers": {user: "bob", limit: 99 * time.Hour},
	} {
		w := worldOfG1(t, 1+len(c.holders))
		for _, user := range c.holders {
			w.submitAs(user, 1, 1)
		}
		blocker := w.submitAs("eve", 1, 1)
		w.run()
		id := w.submitAs("ann", 1, 1, limit(time.Hour))
		var rival workload.JobID
		if !c.afterStart {
			rival = w.submitAs(c.user, 1, 1, limit(c.limit))
		}
		w.pass(time.Hour)
		w.finish(blocker)
		w.run()
		w.wantPhase(workload.Active, id)
		w.pass(time.Minute)
		if c.afterStart {
			rival = w.submitAs(c.user, 1, 1, limit(c.limit))
		}
		w.run()
		expect.Equal(t, name, Overtaken(w.s.View(), id, 48*time.Hour, w.at) == rival, c.want)
	}
}

func TestTheAccountsWithoutAJobCountOnlyTheOtherRunningJobs(t *testing.T) {
	w := worldOfG1(t, 3)
	id := w.startNow(1, "0")
	w.startNow(2, "0")
	w.submit("waits", 1, "0")
	w.pass(time.Hour)
	got := claimsBase(w.s.View(), w.at, w.at).fairShareWithout(id).useOf(w.s.Jobs.Ref(id))
	want := (2 * (time.Hour + heldGPUTime)).Milliseconds()
	expect.Equal(t, "GPU time", got, accountUse{tenantUse: want, userUse: want})
}

func TestAGangThatMayHaveItsTurnForbidsAnExtensionWhateverItsUsersShare(t *testing.T) {
	for name, c := range map[string]struct {
		gpus   int
		waited time.Duration
		want   bool
	}{
		"a gang after a day":  {2, turnAfter, true},
		"a gang before that":  {2, turnAfter - time.Millisecond, false},
		"one GPU after a day": {1, turnAfter, false},
	} {
		w := worldOfG1(t, 2)
		w.submitAs("bob", 1, 1)
		w.run()
		rival := w.submitAs("bob", 1, c.gpus, limit(8*time.Hour))
		w.pass(c.waited)
		id := w.submitAs("ann", 1, 1, limit(time.Hour))
		w.patchJob(rival, func(j *state.Job) { j.NotBefore = w.at + 1 })
		w.run()
		w.wantPhase(workload.Active, id)
		w.patchJob(rival, func(j *state.Job) {
			j.NotBefore = 0
			j.Reason = workload.Why(workload.CodeNoFit)
		})
		expect.Equal(t, name, Overtaken(w.s.View(), id, 48*time.Hour, w.at) == rival, c.want)
	}
}
