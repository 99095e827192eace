package state

import (
	"strings"
	"testing"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestWhatAChangeAddsToATenantsDocuments(t *testing.T) {
	c := founded(t)
	c.submit("j", 1)
	spec := plainSpec()
	spec.After = []workload.After{{Job: "1"}}
	j := c.job(c.do(Command{Submit: &JobSubmitted{Spec: spec, MaxDocuments: 1e6}}).Job)
	moved := j.Spec
	moved.Tenant = "red"
	expect.Equal(t, "the same document", c.s.ChangeBytes(j, j.Spec, 1e6), 0)
	expect.Equal(t, "another tenant", c.s.ChangeBytes(j, moved, 1e6), j.Document.Bytes+dependencyBytes)
	expect.Equal(t, "without a limit", c.s.ChangeBytes(j, moved, 0), 0)
}

func TestEveryCommandCountsItsDocument(t *testing.T) {
	const limit = 10_000
	large := plainSpec()
	large.Run.Command = []string{strings.Repeat("x", 6000)}
	for name, cmd := range map[string]Command{
		"a submission": {Submit: &JobSubmitted{Spec: large, MaxDocuments: limit}},
		"a change":     {Changed: &JobChanged{Job: 1, Spec: large, MaxDocuments: limit}},
		"a service":    {Service: &ServiceApplied{Spec: chatSpec("v1"), YAML: large.Run.Command[0], MaxDocuments: limit}},
	} {
		t.Run(name, func(t *testing.T) {
			c := founded(t)
			c.do(Command{Submit: &JobSubmitted{Spec: plainSpec(), MaxDocuments: limit}})
			another := Command{Submit: &JobSubmitted{Spec: large, MaxDocuments: limit}}
			ended := c.do(another).Job
			c.cancel(ended)
			c.do(cmd)
			expect.Equal(t, "the ended job is kept", c.s.Jobs.Has(ended), false)
			c.refuses("would exceed", another)
		})
	}
}

func TestTheOldestFreeDocumentsGoUntilATenthIsFree(t *testing.T) {
	s := New()
	for i, j := range []Job{
		{Phase: workload.Cancelled, Attempts: []Attempt{{Phase: workload.Stopping}}},
		{Phase: workload.Failed},
		{Phase: workload.Failed, Group: 2},
		{Phase: workload.Held, Spec: workload.Spec{After: []workload.After{{Job: "2"}}}},
		{Phase: workload.Failed}, {Phase: workload.Failed}, {Phase: workload.Failed},
	} {
		j.ID, j.Document = workload.JobID(i+1), Document{Index: uint64(i + 1), Bytes: 1000}
		s.putJob(j)
	}
	s.putJob(Job{ID: 8, Phase: workload.Failed}) // It counts nothing.
	const live, all = 4000 + dependencyBytes, 7000 + dependencyBytes
	expect.Equal(t, "refused above the limit", s.CheckDocuments("", 1, live) != nil, true)
	expect.Equal(t, "nothing added", s.CheckDocuments("", 0, 1), nil)
	expect.Equal(t, "at the limit", s.forgetDocuments("", all), all)
	s.countDocuments("", 1, 6500)
	expect.Equal(t, "jobs", s.JobIDs(), []workload.JobID{1, 2, 3, 4, 7, 8})
}

func TestTasksThatChangeAlikeShareTheirNewDocument(t *testing.T) {
	c := founded(t)
	c.do(arrayCommand(plainSpec(), 2))
	for _, id := range c.s.JobIDs() {
		spec := c.job(id).WholeSpec()
		spec.Run.Workdir = "/new"
		c.do(Command{Changed: &JobChanged{Job: id, Spec: spec, MaxDocuments: 1e6}})
	}
	expect.Equal(t, "the entry of the second task's document", c.job(2).Document.Index, c.s.Index-1)
}
