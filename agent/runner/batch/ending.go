package batch

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/sluice-project/sluice/workload/checkpoint"
)

// killWait is how long tasks may take to save between SIGTERM and SIGKILL. It is the default of Slurm's
// KillWait.
const killWait = 30 * time.Second

// flushReserve is the part of a job's time to save that the keeper reserves for itself. After that time
// everything is killed, including the keeper and the output that it has not forwarded yet.
const flushReserve = 2 * time.Second

// killBeforeDeadline schedules kill shortly before the deadline, for tasks that ignore the signal. The deadline is in
// the job's file of orders before a signal arrives.
func (k *keeper) killBeforeDeadline(kill func(rest time.Duration)) {
	text, _ := os.ReadFile(k.env["SLUICE_ORDERS"])
	until := time.Time{}
	for line := range bytes.Lines(text) {
		var o checkpoint.Order
		if json.Unmarshal(line, &o) == nil && o.Order == checkpoint.Prepare {
			until = time.UnixMilli(o.UntilMs)
		}
	}
	k.last.mu.Lock()
	defer k.last.mu.Unlock()
	if left := time.Until(until); left > 0 && (k.last.until.IsZero() || until.Before(k.last.until)) {
		k.last.until = until
		rest := min(flushReserve, left/4)
		time.AfterFunc(left-rest, func() { kill(rest) })
	}
}

// saveDeadline is the earliest deadline that the job was given. A cancel shortens the time to save.
type saveDeadline struct {
	mu    sync.Mutex
	until time.Time
}

// taskEnded decides what a task's exit means for the rest of its step: a task that waits for a dead one
// would wait for ever, and hold its GPUs. The caller holds the lock, and calls the returned function after
// releasing it.
func (k *keeper) taskEnded(id int, s *step, code int) func() {
	first, bad := !s.ended, code != 0 && !s.failed
	s.ended, s.failed = true, s.failed || bad
	switch {
	case bad && s.req.KillBad:
		return func() {
			s.srun.send(message{Kind: kindTell, Text: fmt.Sprintf("Terminating StepId=%s.%d", k.env["SLURM_JOB_ID"], id)})
			k.abort(id)
		}
	case first && s.req.Wait > 0:
		return func() {
			time.AfterFunc(s.req.Wait, func() {
				if k.stepExists(id) {
					s.srun.send(message{Kind: kindTell, Text: fmt.Sprintf("First task exited %.0fs ago", s.req.Wait.Seconds())})
					k.broadcast(id, syscall.SIGKILL)
				}
			})
		}
	}
	return func() {}
}

// end asks the tasks of a step to exit; -1 means every step.
func (k *keeper) end(id int) {
	k.broadcast(id, syscall.SIGCONT)
	k.broadcast(id, syscall.SIGTERM)
}

func (k *keeper) stepExists(id int) bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.steps[id] != nil
}

// forget takes a step off the list. The caller holds the lock.
func (k *keeper) forget(id int) {
	delete(k.steps, id)
	if k.quiet != nil && len(k.steps) == 0 {
		close(k.quiet)
	}
}

// endBackgroundSteps waits for the script to exit and ends the steps that it left in the background, with time to shut
// down. Their output still arrives meanwhile, because the script has not been reaped.
func (k *keeper) endBackgroundSteps(script int) {
	for unix.Waitid(unix.P_PID, script, nil, unix.WEXITED|unix.WNOWAIT, nil) == unix.EINTR {
	}
	k.mu.Lock()
	quiet := make(chan struct{})
	var refused []*step
	for _, id := range k.waiting {
		refused = append(refused, k.steps[id])
		delete(k.steps, id)
	}
	k.waiting, k.quiet = nil, quiet
	left := len(k.steps)
	k.mu.Unlock()
	for _, s := range refused {
		s.srun.send(message{Kind: kindRefuse, Text: errOver.Error()})
	}
	if left == 0 {
		return
	}
	k.end(-1)
	select {
	case <-quiet:
	case <-time.After(k.conf.KillWait):
	}
}
