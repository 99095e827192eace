package faultsim

import (
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/report/explain"
	"github.com/sluice-project/sluice/test/testenv"
	"github.com/sluice-project/sluice/workload"
)

// fullCampaign is the number of pieces of advice from which the long periods are played too.
const fullCampaign = 2000

var (
	adviceCount = flag.Int("advice", 60, "how many pieces of advice to follow; from 2000 on, periods of up to 30 days are played too")
	adviceSeed  = flag.Uint64("advice-seed", 1, "the seed of the first cluster")
)

func anyOf[T any](random *rand.Rand, from ...T) T { return from[random.IntN(len(from))] }

func (w hall) submitSpec(spec workload.Spec) state.Job {
	w.t.Helper()
	return w.submit(state.JobSubmitted{Spec: spec})
}

// update changes a job, as `sluice job update` does.
func (w hall) update(id workload.JobID, change func(*workload.Spec)) state.Job {
	w.t.Helper()
	j := w.state.Jobs.At(id)
	change(&j.Spec)
	w.do(state.Command{Changed: &state.JobChanged{Job: id, Over: j.Changes, Spec: j.Spec}})
	w.settle()
	return w.state.Jobs.At(id)
}

func (w hall) jobsIn(phase workload.Phase) []workload.JobID {
	return slices.DeleteFunc(w.state.JobIDs(), func(id workload.JobID) bool { return w.state.Jobs.At(id).Phase != phase })
}

// stopped returns those of some jobs that no longer run.
func (w hall) stopped(jobs []workload.JobID) []workload.JobID {
	return slices.DeleteFunc(slices.Clone(jobs), func(id workload.JobID) bool { return len(w.devicesOf(id)) > 0 })
}

func drawJob(random *rand.Rand) workload.Spec {
	spec := job(anyOf(random, 1, 1, 2, 3, 4, 4), anyOf[workload.Rate](random, 5_000, 20_000, 27_000, 50_000, 300_000, 2_000_000), anyOf(random, 40*time.Minute, 3*time.Hour))
	spec.Tenant = anyOf[workload.TenantName](random, "default", "default", "guest")
	if random.IntN(3) == 0 {
		spec.Gang.PerNode = spec.Gang.GPUs
	}
	if random.IntN(6) == 0 {
		spec.Limits.Protected = 30 * time.Minute
	}
	return spec
}

// drawHall builds the same cluster for the same seed. The generator goes on to draw the question.
func drawHall(t *testing.T, seed uint64) (hall, *rand.Rand) {
	random := rand.New(rand.NewPCG(seed, 0))
	w := newHall(t, guest+anyOf(random, "", "", "borrow: 4 GPU", "guarantee: 2 GPU\nborrow: 4 GPU"))
	for range 1 + random.IntN(3) {
		w.addGPUs(anyOf(random, g1, g1, g2))
	}
	switch random.IntN(6) {
	case 0, 1:
		w.apply(fmt.Sprintf("kind: Override\nname: cap\nscope: {site: north}\npower: {to: %dW}\nreason: a cap\n", anyOf(random, 800, 1100, 2000)))
	case 2:
		w.apply(aiTarget + anyOf(random, "min: 40%", "max: 50%"))
	}
	w.wait(anyOf(random, 0, 0, 6*time.Hour))
	for range random.IntN(5) {
		w.submitSpec(drawJob(random))
		w.wait(anyOf(random, time.Second, time.Second, 4*time.Minute))
	}
	w.wait(anyOf(random, time.Second, 12*time.Minute))
	return w, random
}

// An adviser asks one question, does what the answer says, and compares. It returns the kind of the
// advice, or "" if it got none.
type adviser func(w hall, random *rand.Rand) string

func followJobAdvice(w hall, random *rand.Rand) string {
	queued, running := w.jobsIn(workload.Queued), w.jobsIn(workload.Active)
	if len(queued) == 0 {
		return ""
	}
	id := anyOf(random, queued...)
	switch x := explain.Job(w.leader.lastRound, id); {
	case x.FewerGPUs > 0:
		if j := w.update(id, func(s *workload.Spec) { s.Gang.GPUs = int(x.FewerGPUs) }); j.Phase != workload.Active {
			w.t.Errorf("with %d GPUs the job waits (%s), want it to start", x.FewerGPUs, j.Reason.Sentence("USD"))
		}
		return "fewer GPUs"
	case !x.Tried:
		return ""
	case x.BreakEvenBid < 0:
		bid := anyOf[workload.Rate](random, 250_000, 7_000_000, 900_000_000)
		if j := w.update(id, func(s *workload.Spec) { s.Value.Bid = max(bid, s.Value.Bid) }); j.Phase == workload.Active {
			w.t.Errorf("a bid of %d starts the job, want it to wait at any bid: %+v", bid, x)
		}
		return "no bid helps"
	default:
		j := w.update(id, func(s *workload.Spec) { s.Value.Bid = x.BreakEvenBid })
		if j.Phase != workload.Active {
			w.t.Errorf("at the bid of %d the job waits (%s), want it to start", x.BreakEvenBid, j.Reason.Sentence("USD"))
		}
		if got := w.interrupted(running); !slices.Equal(got, x.Evicts) {
			w.t.Errorf("the bid of %d stops the jobs %v, want %v", x.BreakEvenBid, got, x.Evicts)
		}
		return "starting bid"
	}
}

// interrupted returns those of some jobs that were stopped at this instant, even if they run again.
func (w hall) interrupted(jobs []workload.JobID) []workload.JobID {
	return slices.DeleteFunc(slices.Clone(jobs), func(id workload.JobID) bool {
		return !slices.ContainsFunc(w.state.Jobs.At(id).Attempts, func(a state.Attempt) bool { return a.Ended == w.wall() })
	})
}

func followDeviceAdvice(w hall, random *rand.Rand) string {
	device := anyOf(random, w.state.DeviceIDs()...)
	for _, alt := range orFatal(explain.Device(w.leader.lastRound, device))(w.t).Alternatives {
		i := slices.IndexFunc(alt.Reason.Figures, func(f workload.Figure) bool { return f.Name == "would start at" })
		if i < 0 {
			continue
		}
		bid := workload.Rate(alt.Reason.Figures[i].Value)
		got := w.devicesOf(w.update(alt.Use.Job, func(s *workload.Spec) { s.Value.Bid = bid }).ID)
		if wins := alt.WouldWinAt != nil; len(got) == 0 || slices.Contains(got, device) != wins {
			w.t.Errorf("at the bid of %d the job gets %v, want it to start; with %s: %t", bid, got, device, wins)
		}
		return "bid for a device"
	}
	return ""
}

func followJobPreview(w hall, random *rand.Rand) string {
	spec, running := drawJob(random), w.jobsIn(workload.Active)
	trial := orFatal(w.leader.whatIf.TryJob(w.t.Context(), w.view(), spec))(w.t)
	got := w.devicesOf(w.submitSpec(spec).ID)
	if !slices.Equal(slices.Sorted(slices.Values(got)), slices.Sorted(slices.Values(trial.Devices))) {
		w.t.Errorf("the job gets %v, want %v as in its preview", got, trial.Devices)
	}
	if stopped := w.interrupted(running); len(got) > 0 && !slices.Equal(stopped, trial.Stops) {
		w.t.Errorf("the job stops %v, want %v as in its preview", stopped, trial.Stops)
	}
	return "preview of a job"
}

func followQuotedStart(w hall, random *rand.Rand) string {
	spec := drawJob(random)
	spec.Value.Priority, spec.Value.Deadline = workload.High, w.wall().Add(8*time.Hour)
	quote, err := w.leader.whatIf.QuoteJob(w.t.Context(), w.view(), spec)
	if err != nil || quote.StartsBy == 0 {
		return "" // No devices could take the job, or its start is unknown.
	}
	id := w.submitSpec(spec).ID
	w.live(quote.StartsBy)
	if j := w.state.Jobs.At(id); len(j.Attempts) == 0 {
		w.t.Errorf("at %s the job still waits (%s), want it to have started", instantText(quote.StartsBy), j.Reason.Sentence("USD"))
	}
	return "quoted start"
}

func followExpectedStart(w hall, random *rand.Rand) string {
	queued := w.jobsIn(workload.Queued)
	expected := orFatal(w.leader.whatIf.Expect(w.t.Context(), w.view(), queued))(w.t)
	if len(expected) == 0 {
		return ""
	}
	id := anyOf(random, slices.Sorted(maps.Keys(expected))...)
	before := len(w.state.Jobs.At(id).Attempts)
	w.live(expected[id].Start.Add(time.Second))
	if j := w.state.Jobs.At(id); len(j.Attempts) == before {
		w.t.Errorf("at %s job %d still waits (%s), want it to have started", instantText(w.wall()), id, j.Reason.Sentence("USD"))
	}
	return "expected start"
}

func followOrderPreview(w hall, random *rand.Rand) string {
	until := w.wall().Add(15 * time.Minute)
	order := fmt.Sprintf("kind: Override\nname: call\nscope: {node: n1}\n%s\nuntil: %s\nreason: a call\n", anyOf(random, "use: park", "use: mine", "power: {to: 500W}"), instantText(until))
	c, running := w.change(order), w.jobsIn(workload.Active)
	var named []workload.JobID
	for _, d := range orFatal(w.leader.whatIf.PriceChange(w.t.Context(), w.view(), c))(w.t).Total.Displaced {
		named = append(named, d.Job)
	}
	w.apply(order)
	w.settle()
	for _, id := range w.stopped(running) {
		if !slices.Contains(named, id) {
			w.t.Errorf("the order stops job %d, want only %v as in its preview", id, named)
		}
	}
	attempts := func(id workload.JobID) int { return len(w.state.Jobs.At(id).Attempts) }
	undisturbed := slices.DeleteFunc(running, func(id workload.JobID) bool {
		return !slices.Contains(named, id) || len(w.interrupted([]workload.JobID{id})) > 0
	})
	for _, id := range undisturbed {
		before := attempts(id)
		w.live(until)
		if attempts(id) == before && len(w.devicesOf(id)) > 0 {
			w.t.Errorf("job %d runs on, want it displaced as in the preview", id)
		}
	}
	return "preview of an order"
}

// followAdvice draws a seed's cluster, and follows the kind of advice whose turn it is.
func followAdvice(t *testing.T, seed uint64) string {
	advisers := []adviser{followJobAdvice, followDeviceAdvice, followJobAdvice, followJobPreview, followDeviceAdvice, followJobAdvice, followOrderPreview, followQuotedStart, followExpectedStart}
	return advisers[seed%uint64(len(advisers))](drawHall(t, seed))
}

// TestAdviceCoversTheRoundsAfterAStart keeps clusters in which a second round changes the outcome.
func TestAdviceCoversTheRoundsAfterAStart(t *testing.T) {
	for _, c := range []struct {
		name, kind string
		seed       uint64
	}{
		{"the new job fills a target that another ran for", "preview of a job", 1668},
		{"the stopped job displaces a third", "starting bid", 1670},
		{"the stopped job displaces a third under a cap", "starting bid", 2747},
		{"the stopped jobs displace the new one", "starting bid", 2531},
	} {
		t.Run(c.name, func(t *testing.T) {
			if got := followAdvice(t, c.seed); got != c.kind {
				t.Errorf("the advice is of the kind %q, want %q", got, c.kind)
			}
		})
	}
}

// TestAdviceHoldsWhenItIsFollowed draws clusters, and follows one piece of advice in each.
func TestAdviceHoldsWhenItIsFollowed(t *testing.T) {
	kinds, followed, wrong := map[string]int{}, 0, 0
	count := testenv.Size(10, *adviceCount)
	for seed := *adviceSeed; followed < count && wrong < 20; seed++ {
		held := t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			if kind := followAdvice(t, seed); kind != "" {
				kinds[kind]++
				followed++
			}
		})
		if !held {
			wrong++
		}
		if seed-*adviceSeed > uint64(*adviceCount)*10 {
			break
		}
	}
	t.Logf("%d pieces of advice, %d false: %v", followed, wrong, kinds)
	if len(kinds) < 6 && count >= 60 {
		t.Errorf("the advice was of the kinds %v, want at least six", slices.Sorted(maps.Keys(kinds)))
	}
}
