package agent

import (
	"context"
	"errors"
	"fmt"

	"github.com/sluice-project/sluice/agent/reconcile"
	"github.com/sluice-project/sluice/agent/runner"
	"github.com/sluice-project/sluice/agent/runner/oci"
	"github.com/sluice-project/sluice/agent/runner/shim"
	"github.com/sluice-project/sluice/workload"
)

// The node looks at itself before a job starts and after it has failed. A fault that it finds
// is reported as the cause, and costs the job no attempt.

// nodeFault is an error of a start for which the node answers.
type nodeFault struct{ error }

func (f nodeFault) Unwrap() error { return f.error }

// diagnose returns the fault that the drivers, the disk or the site's check find. It is not
// called from the loop.
func (a *Agent) diagnose(ctx context.Context, devices []workload.DeviceID, occasion string) error {
	if err := a.devices.Examine(ctx, devices); err != nil {
		a.searchSoon()
		return err
	}
	if err := a.checkDisk(); err != nil {
		return err
	}
	return a.checkSite(occasion)
}

// searchSoon has the drivers asked for their devices at once.
func (a *Agent) searchSoon() {
	select {
	case a.fresh <- struct{}{}:
	default: // a search is already asked for
	}
}

// fit returns why the run must not start on this node now.
func (w *worker) fit() error {
	a, run := w.agent, w.meta.Run
	for _, id := range run.Devices {
		d, known := a.devices.Device(id)
		if !known {
			return nodeFault{workload.Errorf(workload.NotFound, "device %s is not on this node", id)}
		}
		if d.Kind == workload.GPU && d.Health == workload.Failing {
			return nodeFault{workload.Errorf(workload.Unavailable, "device %s: %s", id, d.Note)}
		}
	}
	if run.Train == nil {
		return nil
	}
	if err := a.diagnose(w.ctx, run.Devices, "start"); err != nil {
		return nodeFault{err}
	}
	return nil
}

// failed is the event of a start that failed.
func (w *worker) failed(err error) reconcile.StartFailed {
	e := reconcile.StartFailed{Run: w.meta.Run.ID, Note: err.Error()}
	switch {
	case w.meta.Run.Train == nil && errors.As(err, new(nodeFault)):
		e.Cause = workload.CauseNode
	case w.meta.Run.Train == nil:
		if missing := findProgram(programOf(w.meta.Run.Mine)); missing != nil {
			e.Cause, e.Note = workload.CauseMissing, missing.Error()
		}
	case errors.As(err, new(oci.HostError)):
		e.Cause, e.Note = workload.CauseImage, faultOf(err)
	case errors.As(err, new(nodeFault)) || w.agent.checkDisk() != nil:
		e.Cause = workload.CauseNode
	}
	return e
}

// crashed reports a job that ended by itself with an error.
func crashed(run reconcile.Run, e shim.Exit) bool {
	return run.Train != nil && e.Cause == shim.CauseSelf && e.Code != 0 && e.OOMKills == 0
}

// examine takes the end of a run. The end of a job that crashed waits for the diagnosis: the
// job learns of a lost GPU before the agent does.
func (a *Agent) examine(end runner.Ended) {
	m, err := decodeMeta(end.Meta)
	if err != nil || !crashed(m.Run, end.Exit) {
		a.ended(end)
		return
	}
	a.wg.Go(func() {
		fault := a.diagnose(a.ctx, m.Run.Devices, "failure")
		if a.ctx.Err() != nil {
			return // the next agent finds this end
		}
		a.call(a.ctx, func() {
			if fault != nil {
				a.ended(excused(end, fault.Error()))
			} else {
				a.ended(a.examined(m.Run, end))
			}
		})
	})
}

// examined lays a crash at the node's door where a device of the job is known to have a fault.
func (a *Agent) examined(run reconcile.Run, end runner.Ended) runner.Ended {
	if !crashed(run, end.Exit) {
		return end
	}
	for _, id := range run.Devices {
		d, known := a.devices.Device(id)
		if !known {
			return excused(end, fmt.Sprintf("no driver lists %s", id))
		}
		if health, _, note := a.record.Ladder[d.UUID].Verdict(d.Health, d.Code, d.Note); !health.Usable() {
			return excused(end, fmt.Sprintf("%s: %s", id, note))
		}
	}
	return end
}

func excused(end runner.Ended, fault string) runner.Ended {
	end.Exit.Cause, end.Exit.Note = workload.CauseNode, fmt.Sprintf("%s; the job ended with exit code %d", fault, end.Exit.Code)
	return end
}
