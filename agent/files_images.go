package agent

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync/atomic"

	"github.com/sluice-project/sluice/agent/reconcile"
	"github.com/sluice-project/sluice/agent/runner/oci"
	"github.com/sluice-project/sluice/workload"
)

// pull is one image on its way to this node, for all attempts of a tenant that wait for it.
type pull struct {
	first    reconcile.Fetch
	attempts []workload.AttemptID
	progress atomic.Pointer[workload.ImageProgress]
	cancel   context.CancelFunc
}

// fetch brings the image of an attempt, beside everything else.
func (a *Agent) fetch(e reconcile.Fetch) {
	i := slices.IndexFunc(a.pulls, func(p *pull) bool { return p.first.Image == e.Image && p.first.Tenant == e.Tenant })
	if i >= 0 {
		a.pulls[i].attempts = append(a.pulls[i].attempts, e.Attempt)
		return
	}
	ctx, cancel := context.WithCancel(a.ctx)
	p := &pull{first: e, attempts: []workload.AttemptID{e.Attempt}, cancel: cancel}
	a.pulls = append(a.pulls, p)
	login, unknown := a.loginFor(e)
	puller := oci.Puller{Store: a.runner.Images(login), Used: func() []string { return a.imagesInUse(ctx) }}
	if a.plansToKeepReserve() {
		puller.Store.Floor = a.runner.Disk().PressureFloor()
	}
	a.wg.Go(func() {
		defer cancel()
		_, err := a.runner.Runtime() // without one the image would come for nothing
		if err = cmp.Or(err, unknown); err == nil {
			err = puller.Pull(ctx, e.Image, func(at workload.ImageProgress) { p.progress.Store(&at) })
		}
		a.call(a.ctx, func() { a.fetched(p, err) })
	})
}

func (a *Agent) fetched(p *pull, err error) {
	a.pulls = slices.DeleteFunc(a.pulls, func(o *pull) bool { return o == p })
	for _, at := range p.attempts {
		switch {
		case errors.Is(err, context.Canceled) && a.controller.State.Awaits(at): // it came to be wanted again
			again := p.first
			again.Attempt = at
			a.fetch(again)
		case err != nil:
			a.config.Log.Warn("cannot pull image", "image", p.first.Image, "error", err)
			wait, passes := oci.Retryable(err)
			a.apply(reconcile.Fetched{Attempt: at, Fault: faultOf(err), Passes: passes, Wait: workload.Instant(wait.Milliseconds())})
		default:
			a.apply(reconcile.Fetched{Attempt: at})
		}
	}
}

// imagesInUse asks the loop which images must stay.
func (a *Agent) imagesInUse(ctx context.Context) []string {
	refs := make(chan []string, 1)
	a.call(ctx, func() { refs <- a.controller.State.Images() })
	select {
	case list := <-refs:
		return append(list, a.runner.StepImages()...)
	case <-ctx.Done():
		return nil
	}
}

// pulling says how far the images are that attempts wait for, and gives up those
// that none does any more.
func (a *Agent) pulling() map[workload.AttemptID]workload.ImageProgress {
	far := map[workload.AttemptID]workload.ImageProgress{}
	for _, p := range a.pulls {
		wanted := false
		for _, at := range p.attempts {
			if a.controller.State.Awaits(at) {
				wanted = true
				if progress := p.progress.Load(); progress != nil {
					far[at] = *progress
				}
			}
		}
		if !wanted {
			p.cancel()
		}
	}
	return far
}
