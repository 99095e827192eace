package api

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/decision/leader"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// windowText reserves two hours that begin so long from now.
func windowText(gpus int, bid string, in time.Duration) string {
	return jobText("reserved", gpus, bid) + fmt.Sprintf("limits: {time: 2h}\nnotBefore: %s\nreserve: true\n", time.Now().Add(in).UTC().Format("2006-01-02T15:04:05.000Z"))
}

func TestAReservationHasAQuoteAndIsKeptOrRefused(t *testing.T) {
	f, op := hourly(t)
	curves, _ := leader.Curves(f.View(), f.poller.Curves(t.Context(), f.View().Policy, f.View().Quotes, f.now))
	f.must(curves)
	f.apply("kind: Calendar\nname: night\nreduce: {to: 1kW}\nwindow: {hours: \"02:00-03:00\"}")
	quote, err := op.PriceJob(t.Context(), &sluicev1.PriceJobRequest{Document: windowText(6, "2", 2*time.Hour+45*time.Minute)})
	if err != nil || quote.GetPays() != 24_000_000 || len(quote.GetOffers()) != 1 || quote.GetOffers()[0].GetTerms() != "reserved" {
		t.Fatalf("%v, %v", quote, err)
	}
	wantUSD(t, "17:00 to 19:00", quote.GetOffers()[0].GetPrice(), 6*(gross+0.021*0.1+0.289*0.4))

	admin := as(t, "ann", identity.Admin)
	first := &sluicev1.SubmitJobRequest{Document: windowText(6, "2", 3*time.Hour), RequestId: state.NewRequestID(workload.InstantOf(time.Now()), "a")}
	granted, err := op.SubmitJob(admin, first)
	if err != nil {
		t.Fatal(err)
	}
	if again, err := op.SubmitJob(admin, first); err != nil || again.GetId() != granted.GetId() {
		t.Errorf("the same request again: %v, %v", again, err)
	}
	for want, document := range map[string]string{
		"3 GPUs of one model are not free": windowText(3, "2", 4*time.Hour),
		"its window costs the site":        windowText(2, "0.01", 6*time.Hour),
		"the job could not run at":         windowText(6, "2", 11*time.Hour), // the cap begins in its middle
		"needs notBefore":                  jobText("r", 1, "2") + "reserve: true\n",
	} {
		for _, dry := range []bool{true, false} {
			if _, err := op.SubmitJob(admin, &sluicev1.SubmitJobRequest{Document: document, DryRun: dry}); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%v, want %q", err, want)
			}
		}
	}
	if _, err := op.SubmitJob(as(t, "sue", identity.Submitter), &sluicev1.SubmitJobRequest{Document: windowText(1, "2", time.Hour)}); err == nil || !strings.Contains(err.Error(), "may not reserve") {
		t.Errorf("a submitter: %v", err)
	}
	if n := f.View().Jobs.Len(); n != 1 {
		t.Errorf("the cluster has %d jobs", n)
	}
	if _, err := op.UpdateJob(admin, &sluicev1.UpdateJobRequest{Id: granted.GetId(), Gpus: new(int64(8))}); err == nil || !strings.Contains(err.Error(), "has a reservation") {
		t.Errorf("a wider gang: %v", err)
	}
	plan, err := op.GetPlanAhead(t.Context(), &sluicev1.GetPlanAheadRequest{})
	if err != nil || plan.GetHours()[1].GetMining() != 8 || plan.GetHours()[4].GetTraining() != 6 {
		t.Errorf("the plan ahead: %v, %v", plan, err)
	}

	spec := f.View().Jobs.At(1).Spec
	if _, _, err := f.Propose(t.Context(), state.Command{Submit: &state.JobSubmitted{Spec: spec, Reserved: &state.Reservation{Devices: f.View().DeviceIDs(), Before: 1}}}); err == nil {
		t.Error("the log took a reservation that was checked without the first")
	}
	if _, err := op.CancelJob(admin, &sluicev1.CancelJobRequest{Id: granted.GetId()}); err != nil {
		t.Fatal(err)
	}
	if _, err := op.SubmitJob(admin, &sluicev1.SubmitJobRequest{Document: windowText(8, "2", 3*time.Hour)}); err != nil {
		t.Errorf("after the cancel: %v", err)
	}
}
