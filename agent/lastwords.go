package agent

import (
	"cmp"
	"context"
	"log/slog"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/agent/reconcile"
	"github.com/sluice-project/sluice/agent/runner"
	"github.com/sluice-project/sluice/agent/runner/shim"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/mining"
)

// logReport tells the agent's log what the leader is told. What nobody ordered is a
// warning, with all that is known: the workload's own log is about to go.
func (a *Agent) logReport(r reconcile.Report) {
	args := []any{"event", r.Kind, "device", r.Device, "epoch", r.Epoch, "job", r.Job, "note", r.Note}
	level := slog.LevelInfo
	if r.Kind == reconcile.DidExit || r.Kind == reconcile.Stopped {
		args = append(args, "code", r.ExitCode, "cause", r.Cause)
	}
	if q := r.Quit; q != nil {
		level = slog.LevelWarn
		args = append(args, "miner", q.Miner, "said", q.Said, "ran_ms", int64(q.Ran), "again_in_ms", int64(q.Wait))
		if q.Refused != "" {
			args = append(args, "refused", q.Refused)
		}
	}
	a.config.Log.Log(context.Background(), level, "workload", args...)
}

// What a process that steers a device is given, and how it ends where the device does not
// take its login or its orders: package netminer and the exit codes of this program.
const (
	steeredDevice = "SLUICE_MINER_ADDR="
	exitRefused   = 5
)

// lastWords adds to the end of a miner what it left in its log. A job's log is kept, and only tells whether a
// GPU ran out of memory. A batch script then fails as under Slurm.
func lastWords(e *reconcile.Exited, end runner.Ended) {
	m, err := decodeMeta(end.Meta)
	if job := m.Run.Train; err == nil && job != nil && job.Spec.Run.Script == "" {
		if e.Cause == reconcile.CauseSelf && e.Code != 0 && runner.RanOutOfGPUMemory(end.Dir) {
			e.Cause, e.Note = reconcile.CauseOOM, "a GPU ran out of memory; use a smaller batch, or ask for more with gang.memory"
		}
		return
	}
	if err != nil || m.Run.Mine == nil || (e.Cause != reconcile.CauseSelf && e.Cause != reconcile.CauseOOM) {
		return
	}
	if e.Code == 0 && mining.ControlsDevice(*m.Run.Mine) { // it ends well only where its machine is not there to steer
		e.Cause, e.Moved, e.Note = reconcile.CauseOrder, true, "its machine has left the address"
		return
	}
	e.Said = withoutPassword(runner.LastWords(end.Dir), m.Run.Mine)
	if r, ok := runner.ReadRefusal(end.Dir); ok && e.Code == exitRefused {
		e.Refused, e.Said = r.Refused, cmp.Or(withoutPassword(r.Said, m.Run.Mine), e.Said)
		return
	}
	readRefusalFromLog(e, end.Dir)
}

// readRefusalFromLog serves processes that store no refusal: the pilot of an older release, and a
// program that a Miner document names. The wording that it reads is frozen.
func readRefusalFromLog(e *reconcile.Exited, dir string) {
	var spec shim.Spec
	if e.Code != exitRefused || shim.ReadJSON(dir, shim.SpecFile, &spec) != nil ||
		!slices.ContainsFunc(spec.Env, func(v string) bool { return strings.HasPrefix(v, steeredDevice) }) {
		return
	}
	e.Refused = workload.OrderRefused
	if strings.Contains(e.Said, workload.RefusesLogin) {
		e.Refused = workload.LoginRefused
	}
	// What this program suggests is for who runs it by hand; the leader says it better.
	e.Said, _, _ = strings.Cut(e.Said, " | next: ")
}

// withoutPassword masks the pool's password in a text that viewers may read.
func withoutPassword(text string, order *workload.MineOrder) string {
	if order == nil || len(order.Password) <= len(mining.DefaultPassword) {
		return text
	}
	return strings.ReplaceAll(text, order.Password, workload.Masked)
}
