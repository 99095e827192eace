package replay

import (
	"math"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/sluice-project/sluice/workload"
)

func chat(bid workload.Rate, demand ...Demand) Service {
	job := workload.Spec{Name: "chat", Gang: workload.Gang{GPUs: 1}, Run: workload.Run{Command: []string{"serve"}}, Value: workload.Value{Bid: bid}}
	return Service{workload.ServiceSpec{Job: job, Replicas: workload.Scaling{Min: 1, Max: 10, Each: 10}, Serve: &workload.Serve{Load: []string{"requests"}}}, demand}
}

func served(t *testing.T, days int, service Service) *Outcome {
	t.Helper()
	s := hall(t, "g1", days)
	s.Step = time.Second
	o, err := PlayService(s, service, func() error { return nil })
	if err != nil {
		t.Fatal(err)
	}
	if o.Broken.Sum() != 0 {
		t.Errorf("got the broken rules %+v, want none", o.Broken)
	}
	return o
}

// One replica runs all day. Three more come a burst after 06:00, and go a linger after 12:00.
func TestAServiceAddsUpByHand(t *testing.T) {
	o := served(t, 1, chat(2_000_000, Demand{begin, 5}, Demand{begin + day/4, 35}, Demand{begin + day/2, 5}))
	const usd = 2 * (24 + 3*(6+(600-5)/3600.0))
	var booked workload.Money
	for _, h := range o.Hours {
		booked += h.FromJobs
	}
	wantNet(t, "the service", o.Service.Pay, usd, 0.005)
	wantNet(t, "the service in the books", booked, usd, 0.005)
	if got := o.Service; got.Changes != 2 || got.MostReady != 4 || got.ShortSeconds != 25*5 {
		t.Errorf("got %+v, want 2 changes, 4 replicas, and 25 requests short for 5 s", got)
	}
	if o.Jobs != (JobCounts{}) {
		t.Errorf("got the jobs %+v, want no replica among them", o.Jobs)
	}
}

func TestAServiceThatDoesNotPayGetsNoGPU(t *testing.T) {
	if got := served(t, 1, chat(1, Demand{begin, 5})).Service; got.Pay != 0 || got.Served() != 0 || got.Waited.Code == "" {
		t.Errorf("got %+v, want nothing served, and a reason", got)
	}
}

// The fewest changes are those of a count that follows the wave without its noise.
func TestADailyWaveChangesTheReplicasLittle(t *testing.T) {
	const step = 2 * 60_000
	rng := rand.New(rand.NewPCG(1, 1))
	var demand []Demand
	fewest, last := 0, 1
	for at := workload.Instant(0); at < 7*day; at += step {
		wave := 32 - 26*math.Cos(2*math.Pi*float64(at)/float64(day))
		if need := int(math.Ceil(wave / 10)); need != last {
			fewest, last = fewest+1, need
		}
		demand = append(demand, Demand{begin + at, int64(math.Round(wave * (1 + 0.05*rng.NormFloat64())))})
	}
	got := served(t, 7, chat(2_000_000, demand...)).Service
	t.Logf("%d changes against the fewest %d; %d ppm served; %d replica-hours", got.Changes, fewest, got.Served(), got.ReadyMillis/workload.HourMillis)
	if got.Changes > 2*fewest || got.Served() < 999_000 {
		t.Errorf("got %d changes and %d ppm served, want at most %d and at least 99.9 %%", got.Changes, got.Served(), 2*fewest)
	}
	if hours := got.ReadyMillis / workload.HourMillis; hours > 7*24*9/2 { // Staying at the peak would need no changes.
		t.Errorf("got %d replica-hours, want at most 4.5 replicas on average", hours)
	}
}
