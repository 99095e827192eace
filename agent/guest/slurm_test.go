package guest

import (
	"context"
	"fmt"
	"testing"

	"github.com/sluice-project/sluice/test/expect"
)

func inspectSlurm(t *testing.T, node, jobs string) (Node, error) {
	s := &slurm{scontrol: scripted(map[string]string{"": node}, nil), squeue: scripted(map[string]string{"": jobs}, nil)}
	return s.Inspect(t.Context())
}

func TestWhenASlurmNodeIsAvailable(t *testing.T) {
	for text, want := range map[string]Node{
		slurmNodeText("IDLE", ""):                {Open: true},
		slurmNodeText("IDLE+DRAIN", DrainReason): {},
		slurmNodeText("IDLE+DRAIN", "fan"):       {Unavailable: "the node is idle+drain: fan"},
		slurmNodeText("DOWN", "disk"):            {Open: true, Unavailable: "the node is down: disk"},
		slurmNodeText("IDLE*", ""):               {Open: true, Unavailable: "the node is idle+not_responding"},
		"State=IDLE Gres=(null)":                 {Open: true, Unavailable: "the node has no Gres=gpu"},
	} {
		got, err := inspectSlurm(t, text, "")
		expect.NoError(t, err)
		expect.Equal(t, text, got, want)
	}
}

func TestSlurmsJobsAreTheNodesWork(t *testing.T) {
	const state, batch, requeue, perNode, perSocket = 1, 8, 9, 10, 13
	jobs := jobLine(map[int]string{perNode: "gpu:2"}) + jobLine(map[int]string{state: "COMPLETING", batch: "0"}) + jobLine(map[int]string{requeue: "0", perSocket: "gpu:3"})
	got, err := inspectSlurm(t, "State=MIXED", jobs)
	expect.NoError(t, err)
	expect.Equal(t, "work", got.Work, []Work{
		{ID: "7_1", Name: "job 7_1", GPUs: 2, Requeue: true},
		{ID: "7_1", Name: "job 7_1", Leaving: true},
		{ID: "7_1", Name: "job 7_1", GPUs: 3},
	})
	for _, bad := range [][2]string{{"not found", ""}, {"State=IDLE", "7\tRUNNING\n"}, {"State=IDLE", jobLine(map[int]string{0: "--all"})}} {
		_, err := inspectSlurm(t, bad[0], bad[1])
		expect.Equal(t, fmt.Sprint(bad, " is refused"), err != nil, true)
	}
}

func TestSlurmCancelsOnlyWhatItCannotRequeue(t *testing.T) {
	for name, c := range map[string]struct {
		work    Work
		refusal error
		urgent  bool
		want    string
	}{
		"leaving":            {Work{Leaving: true}, nil, true, "[] <nil>"},
		"batch":              {Work{Requeue: true}, nil, true, "[requeue 7] <nil>"},
		"interactive":        {Work{}, nil, false, "[--nodelist=n 7] <nil>"},
		"refused":            {Work{Requeue: true}, errSilent, false, "[requeue 7] job 7: silent"},
		"refused and urgent": {Work{Requeue: true}, errSilent, true, "[requeue 7 --nodelist=n 7] <nil>"},
	} {
		var calls []string
		s := &slurm{name: "n", scancel: scripted(nil, &calls)}
		s.scontrol = func(_ context.Context, _ string, args ...string) ([]byte, error) {
			calls = append(calls, args...)
			return nil, c.refusal
		}
		c.work.ID, c.work.Name = "7", "job 7"
		err := s.Evict(t.Context(), []Work{c.work}, c.urgent)
		expect.Equal(t, name, fmt.Sprint(calls, err), c.want)
	}
}

func TestSlurmNamesItsProcesses(t *testing.T) {
	s := &slurm{scontrol: scripted(map[string]string{"listpids": "PID JOBID\n41 7\n-1 7\n"}, nil)}
	expect.Equal(t, "pids", s.Processes(t.Context(), nil), []int{41})
}

func TestHostLists(t *testing.T) {
	for list, want := range map[string]bool{"gpu[07-09]": true, "gpu[01-07]": true, "gpu[01-06]": false, "gpu[08-09]": false, "gpu[07]b": false, "x[gpu07]": false} {
		expect.Equal(t, list, listsHost(list, "gpu07"), want)
	}
}
