package whatif

import (
	"context"
	"slices"

	"github.com/sluice-project/sluice/scheduler/decide"
	"github.com/sluice-project/sluice/scheduler/market"
	"github.com/sluice-project/sluice/scheduler/part"
	"github.com/sluice-project/sluice/scheduler/planner"
	"github.com/sluice-project/sluice/scheduler/replay"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

// Reserve finds the GPUs for a job's window. It refuses a bid that does not pay for the window.
func (w *Service) Reserve(ctx context.Context, v *state.View, spec workload.Spec) (*state.Reservation, error) {
	now, wall := part.Now(w.source, v)
	p, err := w.QuoteJob(ctx, v, spec, now, wall)
	if err != nil {
		return nil, err
	}
	if int64(p.Pays) < p.First.Cost {
		currency := v.Policy.Cluster().Currency
		bid := workload.MulDiv(int64(market.Bid(v.Policy, spec.Default())), p.First.Cost, max(int64(p.Pays), 1), workload.Up)
		err := workload.FieldErrorf(workload.Conflict, "reserve", "the job would pay %s %s, and its window costs the site %s %s in energy and mining",
			workload.Decimal(int64(p.Pays), 4), currency, workload.Decimal(p.First.Cost, 4), currency).Hint("give it a value.bid; sluice plan job -f FILE shows the price")
		if p.Pays > 0 {
			err = err.Hint("bid %s %s/GPU-h or more", workload.Decimal((bid/100+1)*100, 4), currency)
		}
		return nil, err
	}
	// Jobs may have started while the window was simulated.
	known := v.NextJob
	v = w.source.View()
	now, wall = part.Now(w.source, v)
	if p, err = w.priceJob(ctx, v, spec, now, wall); err != nil {
		return nil, err
	}
	return &state.Reservation{Devices: p.Reserved, Before: known}, nil
}

// priceJob calls planner.PriceJob while it holds the slot.
func (w *Service) priceJob(ctx context.Context, v *state.View, spec workload.Spec, now, wall workload.Instant) (planner.JobPrice, error) {
	done, err := w.Acquire(ctx)
	if err != nil {
		return planner.JobPrice{}, err
	}
	defer done()
	return planner.PriceJob(v, spec, now, wall)
}

// QuoteJob prices a job. For a reservation it also simulates the window with all overlapping
// reservations. It refuses the window if a cap, a target or a tenant's limit would stop one of them.
func (w *Service) QuoteJob(ctx context.Context, v *state.View, spec workload.Spec, now, wall workload.Instant) (planner.JobPrice, error) {
	p, err := w.priceJob(ctx, v, spec, now, wall)
	if err != nil || !spec.Reserve {
		return p, err
	}
	from, until := spec.Window()
	shift := now - wall // The simulation has only the market clock.
	s, err := w.newSimulation(v, nextHour(now), nextHour(until+shift), 0)
	if err != nil {
		return p, err
	}
	s.scene.From, s.scene.Wall, s.scene.Again = from+shift, from+shift, false
	if s.scene.Start, err = replay.Fleet(replay.NodesOf(v), s.scene.From); err != nil {
		return p, err
	}
	add := func(spec workload.Spec, name string, devices []workload.DeviceID) {
		if begins, ends := spec.Window(); begins < until && from < ends {
			spec.Name, spec.NotBefore, spec.Limits.Time = name, max(begins, from)+shift, min(ends, until).Sub(max(begins, from))
			s.scene.Jobs = append(s.scene.Jobs, replay.Job{At: s.scene.From, Spec: spec, Reserved: devices})
		}
	}
	for _, id := range v.JobIDs() {
		if j := v.Jobs.Ref(id); j.Reserved != nil {
			add(j.Spec, id.String(), j.Reserved)
		}
	}
	add(spec, "new", p.Reserved)
	window, err := s.run(ctx, v.Policy, v.Policy, workload.One)
	if u := window.unkept; err == nil && u != nil {
		whose := "the job"
		if u.Name != "new" {
			whose = "beside it, reserved job " + u.Name
		}
		err = workload.FieldErrorf(workload.Conflict, "reserve", "%s could not run at %s: %s", whose, (u.At - shift).Time().UTC().Format("2006-01-02 15:04 UTC"),
			u.Why.Open().Sentence(v.Policy.Cluster().Currency)).Hint("ask for fewer GPUs or for another time")
	}
	return p, err
}

// JobTrial is what would become of a job if it were submitted now.
type JobTrial struct {
	Job state.Job
	// Devices are set if the job would start at once.
	Devices []workload.DeviceID
	// Waits is set if the decision gave the job a reason to wait.
	Waits    bool
	Forecast map[workload.JobID]planner.Expected
}

// TryJob decides one round with a job in the queue that nobody has submitted.
func (w *Service) TryJob(ctx context.Context, v *state.View, spec workload.Spec) (JobTrial, error) {
	release, err := w.Acquire(ctx)
	if err != nil {
		return JobTrial{}, err
	}
	defer release()
	now, wall := part.Now(w.source, v)
	job := state.Job{ID: v.NextJob, Spec: spec.Default(), Phase: workload.Queued, Reason: workload.Why(workload.CodeNew), Submitted: now}
	with := v.View()
	with.Jobs.Put(job.ID, job)
	round, _ := planner.Compose(with, with.Policy, now, wall).Decide(nil, decide.Budget{})
	plan, _ := round.Plan()
	trial := JobTrial{Job: job}
	if i := slices.IndexFunc(plan.Starts, func(s state.Start) bool { return s.Job == job.ID }); i >= 0 {
		for _, seat := range plan.Starts[i].Devices {
			trial.Devices = append(trial.Devices, seat.Device)
		}
		return trial, nil
	}
	if i := slices.IndexFunc(plan.Waits, func(w state.Wait) bool { return w.Job == job.ID }); i >= 0 {
		trial.Job.Reason, trial.Waits = plan.Waits[i].Reason, true
		with.Jobs.Put(job.ID, trial.Job) // The forecast leaves out jobs that wait for something without a date.
	}
	trial.Forecast = round.Forecast()
	return trial, nil
}
