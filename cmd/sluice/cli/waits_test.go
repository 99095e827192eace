package cli

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/test/expect"
)

func TestWaitsAreReportedOncePerCause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out strings.Builder
		r := NewToolWaitReporter(&out, "srun", false)
		report := func(j *sluicev1.Job, codes ...string) string {
			out.Reset()
			for _, code := range codes {
				j.Reason = &sluicev1.Reason{Code: code, Text: "Why."}
				r.Report(j)
			}
			return out.String()
		}
		queued := &sluicev1.Job{Id: "7", Phase: "queued"}
		running := &sluicev1.Job{Id: "7", Phase: "active", Attempts: []*sluicev1.Attempt{{StartedMs: 1}}}
		expect.Equal(t, "a start at once", report(queued, "NEW", "JOB"), "")
		expect.Equal(t, "a wait", report(queued, "PRICE", "PRICE"), "srun: Job 7 waits. Why. [PRICE]\n")
		expect.Equal(t, "a running job", report(running, "IDLE"), "")
		expect.Equal(t, "the next wait", report(queued, "PRICE", "NEW"), "srun: Job 7 waits. Why. [PRICE]\n")
		time.Sleep(decisionTimeout)
		expect.Equal(t, "no decision", report(queued, "NEW", "NEW"), "srun: Job 7 waits. Why. [NEW] See: sluice explain job 7\n")

		first := &sluicev1.Job{Id: "8", Sweep: "8", Phase: "queued"}
		second := &sluicev1.Job{Id: "9", Sweep: "8", SweepIndex: 1, Phase: "queued"}
		expect.Equal(t, "an array", report(first, "QUEUE"), "srun: Job 8_0 waits. Why. [QUEUE]\n")
		expect.Equal(t, "its next job", report(second, "QUEUE", "NO_FIT", "QUEUE"), "srun: Job 8_1 waits. Why. [NO_FIT]\n")
	})
}
