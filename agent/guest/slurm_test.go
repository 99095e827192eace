package guest

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sluice-project/sluice/test/expect"
)

func inspectSlurm(t *testing.T, node, jobs string) (Node, error) {
	s := &slurm{name: "gpu07", scontrol: scripted(map[string]string{"": node}, nil), squeue: scripted(map[string]string{"": jobs}, nil)}
	return s.Inspect(t.Context())
}

func TestWhenASlurmNodeIsAvailable(t *testing.T) {
	for text, want := range map[string]Node{
		slurmNodeText("IDLE", ""):                {Open: true},
		slurmNodeText("IDLE+DRAIN", DrainReason): {Outdated: true},
		slurmNodeText("IDLE+MAINTENANCE", "") + reservationLine("sluice-gpu07", "ACTIVE"): {},
		slurmNodeText("IDLE+MAINTENANCE", "") + reservationLine("repair", "ACTIVE"):       {Open: true, Unavailable: "the node is reserved for maintenance: repair"},
		slurmNodeText("IDLE+DRAIN", "fan"):                                                {Open: true, Unavailable: "the node is idle+drain: fan"},
		slurmNodeText("DOWN", "disk"):                                                     {Open: true, Unavailable: "the node is down: disk"},
		slurmNodeText("IDLE*", ""):                                                        {Open: true, Unavailable: "the node is idle+not_responding"},
		"State=IDLE Gres=(null)":                                                          {Open: true, Unavailable: "the node has no Gres=gpu"},
	} {
		got, err := inspectSlurm(t, text, "")
		expect.NoError(t, err)
		expect.Equal(t, text, got, want)
	}
}

func TestSlurmsJobsAreTheNodesWork(t *testing.T) {
	const state, batch, requeue, perNode, perSocket = 1, 8, 9, 10, 13
	jobs := jobLine(map[int]string{perNode: "gpu:2", 18: "1700000000"}) + jobLine(map[int]string{state: "COMPLETING", batch: "0"}) + jobLine(map[int]string{requeue: "0", perSocket: "gpu:3"})
	got, err := inspectSlurm(t, "State=MIXED", jobs)
	expect.NoError(t, err)
	expect.Equal(t, "work", got.Work, []Work{
		{ID: "7_1", Name: "job 7_1", GPUs: 2, Started: time.Unix(1700000000, 0), Requeue: true},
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
		expect.Equal(t, list, ListsHost(list, "gpu07"), want)
	}
}

func TestAnArrayAsksForAsManyTasksAsMayRun(t *testing.T) {
	for id, want := range map[string]string{"7": "7", "7_3": "7_3", "7_[1-50%2]": "7_1 7_2", "7_[0,3-8:2]": "7_0 7_3 7_5 7_7"} {
		expect.Equal(t, id, strings.Join(startableTasks(id), " "), want)
	}
	expect.Equal(t, "a huge array", len(startableTasks("7_[1-99999999999]")), 256)
}

func TestSlurmRecoversOnlyFromTheFence(t *testing.T) {
	failed := jobLine(map[int]string{0: "7"}) + jobLine(map[int]string{0: "8"})
	for node, want := range map[string]string{
		slurmNodeText("DOWN*", "Not responding"):       "update NodeName=gpu07 State=RESUME;requeue 7",
		slurmNodeText("DOWN*+DRAIN", "Not responding"): "requeue 7",
		slurmNodeText("DOWN", "new disk"):              "requeue 7",
	} {
		var calls []string
		s := &slurm{name: "gpu07", scontrol: scripted(map[string]string{"show": node}, &calls), squeue: scripted(map[string]string{"FAILED": failed}, nil)}
		expect.NoError(t, s.Recover(t.Context(), []string{"7", "9"}))
		expect.Equal(t, node, strings.Join(calls, ";"), want)
	}
}

func TestSlurmStopsAtTheFirstRefusal(t *testing.T) {
	answers := map[string]string{"show node": slurmNodeText("IDLE+DRAIN", DrainReason), "show res": reservationLine("sluice-gpu07", "INACTIVE")}
	for _, refused := range []string{"show node", "show res", "delete"} {
		var calls []string
		s := &slurm{name: "gpu07", scontrol: failingAt(refused, scripted(answers, &calls))}
		expect.Equal(t, refused+": Open fails", errors.Is(s.Open(t.Context()), errSilent), true)
		expect.Equal(t, refused+": Close fails", errors.Is(s.Close(t.Context()), errSilent), true)
		expect.Equal(t, refused+": changes", calls, nil)
	}
}

func TestARecoveryReportsOnlyRefusalsOfWhatItNeeds(t *testing.T) {
	answers := map[string]string{"show": slurmNodeText("IDLE", "Not responding"), "FAILED": jobLine(nil)}
	for refused, killed := range map[string][]string{"show": {"7_1"}, "requeue": {"7_1"}, "FAILED": nil, "RESUME": nil} {
		client := failingAt(refused, scripted(answers, new([]string)))
		err := (&slurm{scontrol: client, squeue: client}).Recover(t.Context(), killed)
		expect.Equal(t, refused, err != nil, killed != nil)
	}
}

func TestMarksThatDoNotHoldASlurmNode(t *testing.T) {
	idle, repair := slurmNodeText("IDLE", ""), reservationLine("repair", "ACTIVE")
	for name, text := range map[string]string{
		"a reason without a drain": slurmNodeText("IDLE", DrainReason),
		"later maintenance":        idle + reservationLine("repair", "INACTIVE"),
		"another node's":           idle + strings.Replace(repair, "gpu07", "gpu08", 1),
		"an ordinary reservation":  idle + strings.Replace(repair, "MAINT,", "", 1),
	} {
		got, err := inspectSlurm(t, text, "")
		expect.NoError(t, err)
		expect.Equal(t, name, got, Node{Open: true})
	}
}

func TestSlurmsQueueIsFittedToTheNodeAsLastRead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const cpus, memory, required, eligible, features = 6, 7, 14, 16, 19
		justFits := jobLine(map[int]string{
			cpus: "16", memory: "64000", required: "gpu07", eligible: fmt.Sprint(time.Now().Unix() + clockSlack), features: "N/A",
		})
		s := &slurm{name: "gpu07", squeue: scripted(map[string]string{"": justFits}, nil)}
		for _, c := range []struct{ node, want string }{{"", "no"}, {slurmNodeText("IDLE", ""), "1x0"}, {"", "1x0"}} {
			s.scontrol = scripted(map[string]string{"": c.node}, nil)
			fits, err := s.Queue(t.Context(), 4)
			expect.Equal(t, "fit", verdict(fits), c.want)
			expect.Equal(t, "fails", err != nil, c.want == "no")
		}
	})
}
