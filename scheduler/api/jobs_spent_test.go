package api

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/scheduler/store/books"
	"github.com/sluice-project/sluice/workload"
)

// What a job has spent is in the books up to the hour, and in the accounts since then; both
// together are what it held its devices for, to the millisecond.
func TestAJobShowsWhatItUsedAndSpent(t *testing.T) {
	f, op := working(t)
	kept, err := books.Open(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	defer kept.Close()
	f.books = kept
	ctx := as(t, "sue", identity.Submitter)
	id := f.submit(4)
	f.work()
	number, _ := workload.ParseJobID(id)
	f.usage = map[workload.JobID]workload.Usage{number: {User: 7000, System: 500, Peak: 1 << 30, Peaks: 1 << 30, Nodes: 1, Busy: 9, Watched: 10}}
	f.advance(10 * time.Minute)
	f.observe()
	y, m, d := f.now.Time().UTC().Date()
	s := &ledger.Sheet{At: f.now}
	s.Add(ledger.Key{Hour: f.now - f.now%workload.HourMillis, Day: y*10000 + int(m)*100 + d, Job: number, Dimensions: ledger.Dimensions{Site: "s", Use: workload.Training}},
		ledger.Sum{Millis: 1000, Booked: ledger.Booked{Revenue: 30, Energy: 20, WattMillis: 2 * workload.HourMillis}})
	kept.Applied(1, s)
	j, err := op.GetJob(ctx, &sluicev1.GetJobRequest{Id: id})
	if err != nil || j.Spent != nil || j.Attempts[0].GetUsage().GetUserMs() != 7000 || j.Attempts[0].GetUsage().GetGpuBusyMs() != 9 {
		t.Errorf("%v, %v", j, err)
	}
	j, err = op.GetJob(ctx, &sluicev1.GetJobRequest{Id: id, Spent: true})
	if err != nil {
		t.Fatal(err)
	}
	held := int64(f.View().Book.At-workload.Instant(j.Attempts[0].CreatedMs)) * 4
	got := j.Spent
	if got.GetDeviceMs() < 1000+4*(10*time.Minute).Milliseconds() || got.GetDeviceMs() > 1000+held || got.GetBidMicro() <= 30 || got.GetEnergyMicro() <= 20 || got.GetWh() <= 2 || got.GetCurrency() == "" {
		t.Errorf("spent %v of %d ms", got, held)
	}
	// Others read that there is such a job, and nothing of this.
	l, err := op.ListJobs(as(t, "tom", identity.Submitter), &sluicev1.ListJobsRequest{Spent: true})
	if err != nil || len(l.Jobs) != 1 || !l.Jobs[0].Withheld || l.Jobs[0].Spent != nil || l.Jobs[0].Attempts[0].Usage != nil {
		t.Errorf("%v, %v", l, err)
	}
}
