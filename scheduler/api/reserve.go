package api

import (
	"context"

	"github.com/sluice-project/sluice/scheduler/identity"
	"github.com/sluice-project/sluice/scheduler/market"
	"github.com/sluice-project/sluice/scheduler/planner"
	"github.com/sluice-project/sluice/scheduler/replay"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

// reserve finds the GPUs for a submission that asks for a window; nil for any other.
func (o *operator) reserve(ctx context.Context, file, document string, spec workload.Spec) (*state.Reservation, error) {
	if !spec.Reserve {
		return nil, nil
	}
	if err := o.core.CaughtUp(ctx); err != nil {
		return nil, err
	}
	v := o.core.View()
	if r := rights(ctx, v); !r.Has(identity.Operator) && !r.Has(identity.Admin) {
		return nil, placed(file, document, workload.Errorf(workload.Denied, "reserve: %s may not reserve GPUs, as that stops the jobs of others", identity.CallerFrom(ctx).Actor()).
			Hint("an operator or admin submits the job for your tenant"))
	}
	now, wall := o.clock(v)
	p, err := o.quote(ctx, v, spec, now, wall)
	if err != nil {
		return nil, placed(file, document, err)
	}
	if currency := v.Policy.Cluster().Currency; int64(p.Pays) < p.First.Cost {
		bid := workload.MulDiv(int64(market.Bid(v.Policy, spec.Default())), p.First.Cost, max(int64(p.Pays), 1), workload.Up)
		err := workload.Errorf(workload.Conflict, "reserve: the job would pay %s %s, and its window costs the site %s %s in energy and mining",
			workload.Decimal(int64(p.Pays), 4), currency, workload.Decimal(p.First.Cost, 4), currency).Hint("give it a value.bid; sluice plan job -f FILE shows the price")
		if p.Pays > 0 {
			err = err.Hint("bid %s %s/GPU-h or more", workload.Decimal((bid/100+1)*100, 4), currency)
		}
		return nil, placed(file, document, err)
	}
	// Jobs may have started while the window was played.
	known := v.NextJob
	v = o.core.View()
	now, wall = o.clock(v)
	if p, err = o.price(ctx, v, spec, now, wall); err != nil {
		return nil, placed(file, document, err)
	}
	return &state.Reservation{Devices: p.Reserved, Before: known}, nil
}

// price is planner.PriceJob in the server's turn.
func (o *operator) price(ctx context.Context, v *state.View, spec workload.Spec, now, wall workload.Instant) (planner.JobPrice, error) {
	done, err := o.solve(ctx)
	if err != nil {
		return planner.JobPrice{}, err
	}
	defer done()
	return planner.PriceJob(v, spec, now, wall)
}

// quote prices a job. It also plays a reserved window with all reservations that touch it, and refuses
// the window where a cap, a target or a tenant's limit would keep one of them from running.
func (o *operator) quote(ctx context.Context, v *state.View, spec workload.Spec, now, wall workload.Instant) (planner.JobPrice, error) {
	p, err := o.price(ctx, v, spec, now, wall)
	if err != nil || !spec.Reserve {
		return p, err
	}
	from, until := spec.Window()
	shift := now - wall // the play has one clock, the market's
	s, err := o.stage(v, nextHour(now), nextHour(until+shift), 0)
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
	window, err := s.play(ctx, v.Policy, v.Policy, workload.One)
	if u := window.unkept; err == nil && u != nil {
		whose := "the job"
		if u.Name != "new" {
			whose = "beside it, reserved job " + u.Name
		}
		err = workload.Errorf(workload.Conflict, "reserve: %s could not run at %s: %s", whose, (u.At - shift).Time().UTC().Format("2006-01-02 15:04 UTC"),
			u.Why.Open().Sentence(v.Policy.Cluster().Currency)).Hint("ask for fewer GPUs or for another time")
	}
	return p, err
}
