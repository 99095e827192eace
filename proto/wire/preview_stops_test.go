package wire

import (
	"testing"
	"time"

	pb "github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/test/expect"
)

func TestAStopSaysWhatBecomesOfTheWork(t *testing.T) {
	const minute = 60_000
	const job = "Job 7 (llm) stops at once. "
	const restored = job + "It resumes from its restore point in the store, which is 5 min old."
	const replica = "Job 7, a replica of service chat, stops "
	for want, j := range map[string]*pb.StoppedJob{
		restored: {FromStore: true, Outcome: "resumes", UnsavedMs: 5 * minute},
		restored + " Its folder was not copied with that point, so some or all results may be missing.": {
			FromStore: true, Outcome: "resumes", UnsavedMs: 5 * minute, OlderFolder: true},
		job + "It has no unsaved work. It then ends.":                          {FromStore: true, Outcome: "ends"},
		job + "It has no unsaved work. It resumes from its newest checkpoint.": {Outcome: "resumes"},
		replica + "at once.": {Service: "chat"},
		replica + "once another replica is ready, or else in 5 min. It gets at least 2 min to finish its work.": {
			Service: "chat", When: "replaced", WithinMs: 5 * minute, GraceMs: 2 * minute},
		replica + "when another replica takes its place. It gets 2 min to finish its work.": {Service: "chat", When: "replaced", GraceMs: 2 * minute},
		replica + "in 5 min, unless it ends before. It gets 2 min to finish its work.": {
			Service: "chat", When: "within", WithinMs: 5 * minute, GraceMs: 2 * minute},
		replica + "before its successor starts, because there is no room for both. The service is then down until the new replica has loaded.": {
			Service: "chat", When: "outage"},
	} {
		j.Id = "7"
		j.Name = "llm"
		expect.Equal(t, "the stop", DescribeStop(j, time.UTC), want)
	}
}
