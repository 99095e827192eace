package planner

import (
	"fmt"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// Two jobs of one GPU each have started under a quota of three. A third job asks on the day of the first step.
func TestAJobBeyondAScheduledQuotaLearnsWhatIsInUseAndWhenItFits(t *testing.T) {
	for name, c := range map[string]struct {
		quota, needs int
		inUse        bool
		fromDay      int // It is 0 if the reason names no day.
	}{
		"below the running jobs":  {1, 1, true, 0},
		"at the running jobs":     {2, 1, false, 0},
		"too wide until day five": {2, 3, false, 5},
		"too wide until day nine": {2, 4, false, 9},
	} {
		w := worldOfG1(t, 6)
		day := func(n int) config.Date {
			return config.DateOf(start.Add(time.Duration(n)*24*time.Hour), w.s.Policy.Zone())
		}
		const steps = "{borrow: 3 GPU}, {from: %s, borrow: %d GPU}, {from: %s, borrow: 3 GPU}, {from: %s, borrow: 4 GPU}"
		w.set(fmt.Sprintf("{kind: Tenant, name: lab, schedule: ["+steps+"]}", day(2), c.quota, day(5), day(9)))
		w.submitSingles(2, "1", of("lab"))
		w.run()
		w.pass(48 * time.Hour)
		b := w.composed()
		want := workload.Why(workload.CodeQuota, workload.FigRule.Of("Tenant/lab"), workload.FigNeeds.Of(int64(c.needs)), workload.FigMayHave.Of(int64(c.quota)))
		if c.inUse {
			want.Figures = append(want.Figures, workload.FigInUse.Of(2))
		}
		if c.fromDay > 0 {
			doc, _ := w.docs.Lookup(config.Key{Kind: config.KindTenant, Name: "lab"})
			want.Figures = append(want.Figures, workload.FigFrom.Of(b.Policy.StepBegins(doc, day(c.fromDay))))
		}
		expect.Equal(t, name, b.whyQuotaIsTooSmall("lab", c.needs), want)
		expect.Equal(t, name+": limit", b.limit("lab"), 2)
	}
}

func TestABoardForALaterDayHasThatDaysSteps(t *testing.T) {
	w := worldOfG1(t, 4)
	w.set(fmt.Sprintf("{kind: Tenant, name: lab, schedule: [{guarantee: 0 GPU}, {from: %s, guarantee: 2 GPU}]}",
		config.DateOf(w.at.Add(48*time.Hour), w.s.Policy.Zone())))
	later := w.at.Add(72 * time.Hour)
	now := w.composed()
	expect.Equal(t, "guarantees now and later", []int{now.guarantee("lab"), Compose(w.s.View(), w.docs, later, later).guarantee("lab")}, []int{0, 2})
	for name, want := range map[workload.TenantName]bool{"lab": true, "default": false, "unknown": false} {
		expect.Equal(t, string(name)+" will have a guarantee", now.everGuarantees(now.Policy.Tenant(name)), want)
	}
}

func TestAWindowMustFitBesideAGuaranteeThatBeginsDuringIt(t *testing.T) {
	for lasts, refused := range map[time.Duration]bool{time.Hour: false, 23 * time.Hour: true} {
		w := worldOfG1(t, 4)
		w.set(fmt.Sprintf("{kind: Tenant, name: lab, schedule: [{guarantee: 0 GPU}, {from: %s, guarantee: 2 GPU}]}",
			config.DateOf(w.at.Add(24*time.Hour), w.s.Policy.Zone())))
		w.run()
		_, err := w.reserve(3, time.Hour, lasts)
		expect.Equal(t, fmt.Sprintf("a window of %s is refused (%v)", lasts, err), err != nil, refused)
	}
}

func TestARoundAsksAboutNoMoreOfAUsersJobsThanItsLimitHasRoomFor(t *testing.T) {
	w := worldOfG1(t, 8, threeGPUsEach)
	w.submitAs("ann", 1, 1)
	w.run()
	w.submitAs("ann", 5, 1)
	w.submitAs("bob", 5, 1)
	expect.Equal(t, "jobs", w.composed().queue.asked, []workload.JobID{2, 3, 7, 8, 9})
}

func TestWhichJobsWithoutABidLackOne(t *testing.T) {
	w := worldOfG1(t, 1, "{kind: Tenant, name: acme, billing: customer}")
	w.drop(config.KindTenant, "default")
	for tenant, want := range map[workload.TenantName]bool{"acme": true, "default": false, "unknown": true} {
		j := &state.Job{Spec: workload.Spec{Tenant: tenant}}
		expect.Equal(t, string(tenant), w.composed().lacksBid(j), want)
		expect.Equal(t, string(tenant)+" under a batch scheduler", w.composedOn(terms{rule: Rule{JobsAtAnyPrice: true}}).lacksBid(j), false)
	}
}
