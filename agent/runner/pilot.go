package runner

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/sluice-project/sluice/agent/runner/shim"
)

// pilotLog is the pilot's own log, beside the run directories.
const pilotLog = "pilot.log"

// pilot is the one process that hosts all workloads with Spec.Piloted; see shim.Host. Like a shim it
// outlives the agent: its workloads go on under their leases, and it exits with the last of them. The next
// agent adopts those runs, and starts a pilot of its own version for new ones.
type pilot struct {
	mu           sync.Mutex
	current      *pilotProcess // It is nil while there is no pilot.
	startTimeout time.Duration // The default is startLimit.
	hungAfter    time.Duration // The default is hungAfter.
}

// pilotProcess is one pilot process and the callers that wait for its answers, in request order. Orders are
// pipelined, because a hall starts a thousand at once.
type pilotProcess struct {
	orders       io.WriteCloser // Each line names a run directory.
	answers      io.ReadCloser  // Each line is "ok" or an error.
	waiting      []chan error
	lastProgress time.Time // This is the time of the last answer, or of the first order after an idle period.
	detached     bool      // It gets no more orders, and exits with its last workload.
	process      *os.Process
	gone         chan struct{} // It is closed once the process has exited.
}

const (
	// maxPendingOrders bounds the unanswered orders. More would fill the pipe and block the writer.
	maxPendingOrders = 256
	// hungAfter is how long a pilot may answer no order before it is killed. On an overloaded machine an
	// answer can take more than a minute.
	hungAfter = 2 * time.Minute
)

// order asks the pilot to run a directory; the answer confirms the start. There is one pilot at a time: a
// slow one is waited for, and a hung one is killed before another starts.
func (p *pilot) order(ctx context.Context, config Config, dir string) (<-chan error, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	p.killIfHung(config)
	if p.current == nil {
		if err := p.start(config); err != nil {
			return nil, fmt.Errorf("pilot: %w", err)
		}
	}
	c, answer := p.current, make(chan error, 1)
	if len(c.waiting) >= maxPendingOrders {
		return nil, fmt.Errorf("the ASIC controller is busy, with %d commands waiting", len(c.waiting))
	}
	if len(c.waiting) == 0 {
		c.lastProgress = time.Now()
	}
	c.waiting = append(c.waiting, answer)
	io.WriteString(c.orders, dir+"\n") // If the pilot has exited, readAnswers tells the caller.
	return answer, nil
}

// killIfHung kills a pilot that has not answered for too long. The caller holds p.mu.
func (p *pilot) killIfHung(config Config) {
	if c := p.current; c != nil && len(c.waiting) > 0 && time.Since(c.lastProgress) > cmp.Or(p.hungAfter, hungAfter) {
		config.Log.Error("the pilot does not answer and is ended", "pid", c.process.Pid, "orders", len(c.waiting))
		c.awaitOrKill()
		p.failPending(c)
	}
}

// readAnswers delivers each answer to its caller, until the pilot exits or is detached.
func (p *pilot) readAnswers(c *pilotProcess) {
	in := bufio.NewReaderSize(c.answers, 4096)
	for {
		line, err := in.ReadString('\n')
		p.mu.Lock()
		if err != nil {
			break
		}
		c.lastProgress = time.Now()
		if len(c.waiting) > 0 {
			var said error
			if line = strings.TrimSpace(line); line != "ok" {
				said = errors.New(line)
			}
			c.waiting[0] <- said
			c.waiting = c.waiting[1:]
		}
		p.mu.Unlock()
	}
	defer p.mu.Unlock()
	if !c.detached {
		c.awaitOrKill() // The pipe closes as the pilot exits. It must be gone before another starts.
	}
	p.failPending(c)
}

// failPending fails all orders that wait for a pilot's answer. The caller holds p.mu.
func (p *pilot) failPending(c *pilotProcess) {
	c.detach()
	if p.current == c {
		p.current = nil
	}
	for _, w := range c.waiting {
		w <- errors.New("the pilot gave no answer")
	}
	c.waiting = nil
}

// awaitOrKill waits for a process that is about to end, and kills one that is not.
func (c *pilotProcess) awaitOrKill() {
	for _, wait := range []time.Duration{100 * time.Millisecond, 5 * time.Second} {
		select {
		case <-c.gone:
			return
		case <-time.After(wait):
			c.process.Kill()
		}
	}
}

func (p *pilot) start(config Config) error {
	log, err := os.OpenFile(filepath.Join(config.Root, pilotLog), os.O_CREATE|os.O_WRONLY|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	defer log.Close()
	out, in, err := os.Pipe()
	if err != nil {
		return err
	}
	defer in.Close()
	argv := append(slices.Clone(config.Pilot), config.Root) // The argument identifies the pilot in process lists.
	cmd := exec.Command(argv[0], argv[1:]...)
	cmd.Env = append([]string{"PATH=" + defaultPath}, config.ShimEnv...)
	cmd.Stderr, cmd.Dir, cmd.ExtraFiles = log, "/", []*os.File{in}
	// The pilot gets its own session and is placed with the shims, so that whatever kills the agent does
	// not reach it.
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	orders, err := cmd.StdinPipe()
	if err != nil {
		out.Close()
		return err
	}
	settled, err := shim.Settle(cmd.SysProcAttr)
	if err == nil {
		err = cmd.Start()
		settled()
	}
	if err != nil {
		return errors.Join(err, orders.Close(), out.Close())
	}
	p.current = &pilotProcess{orders: orders, answers: out, process: cmd.Process, gone: make(chan struct{})}
	go func(gone chan struct{}) {
		cmd.Wait()
		close(gone)
	}(p.current.gone)
	go p.readAnswers(p.current)
	return nil
}

// close detaches the pilot, which exits with its last workload.
func (p *pilot) close() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.current != nil {
		p.current.detach()
		p.current = nil
	}
}

func (c *pilotProcess) detach() {
	c.detached = true
	c.orders.Close()
	c.answers.Close()
}

// startInPilot starts a workload in the pilot.
func (r *Runner) startInPilot(ctx context.Context, dir string, file shim.Spec) (Run, error) {
	if err := shim.WriteJSON(dir, shim.SpecFile, file, false); err != nil {
		return Run{}, err
	}
	answer, err := r.pilot.order(ctx, r.config, dir)
	if err != nil {
		return Run{}, err
	}
	late := time.NewTimer(cmp.Or(r.pilot.startTimeout, startLimit))
	defer late.Stop()
	select {
	case err = <-answer:
	case <-late.C:
		return Run{}, unansweredError{answer}
	}
	if err != nil {
		return Run{}, err
	}
	return r.begun(dir, file.Meta)
}

// unansweredError is the error of a start that the pilot has not answered in time. It may still happen.
type unansweredError struct{ answer <-chan error }

func (unansweredError) Error() string { return "the pilot is busy and has not come to it yet" }

// withdraw cancels an unanswered order: the pilot must not start it, and stops it if it already has. The
// directory stays until then, so that others can find the run.
func (r *Runner) withdraw(dir string, answer <-chan error) {
	shim.Withdraw(dir)
	look := time.NewTicker(cmp.Or(r.pilot.hungAfter, hungAfter))
	defer look.Stop()
	for {
		select {
		case err := <-answer:
			for err == nil && r.Stop(filepath.Base(dir), 0, -1) != nil && hosted(dir) {
				time.Sleep(time.Second)
			}
			r.abandon(dir)
			return
		case <-look.C:
			r.pilot.mu.Lock()
			r.pilot.killIfHung(r.config)
			r.pilot.mu.Unlock()
		}
	}
}

// hosted reports whether a live pilot runs a directory.
func hosted(dir string) bool {
	var state shim.State
	return shim.ReadJSON(dir, shim.StateFile, &state) == nil && state.Hosted() && state.Shim.Alive()
}

// Pilot hosts workloads for a Runner. It reads one run directory per line and answers each with a line. It
// returns once the input is closed and all workloads have ended. When ctx ends, every workload is asked to
// stop.
func Pilot(ctx context.Context, orders io.Reader, answers io.Writer, work shim.Work) {
	// The OOM killer should spare the process that must stop a thousand miners.
	os.WriteFile("/proc/self/oom_score_adj", []byte("-900"), 0)
	var runs sync.WaitGroup
	lines := make(chan string)
	go func() {
		defer close(lines)
		for in := bufio.NewScanner(orders); in.Scan(); {
			lines <- in.Text()
		}
	}()
	unheard := false // It is set once the agent has gone.
	begun := 0
	for open := true; open; {
		select {
		case <-ctx.Done():
			open = false
		case dir, more := <-lines:
			if !more {
				open = false
				break
			}
			if unheard {
				break
			}
			runs.Add(1)
			begun++
			if begun == ManyDevices {
				ReduceGC()
			}
			answer := "ok"
			life, end := context.WithCancel(ctx)
			if err := shim.Host(life, dir, work, func() { end(); runs.Done() }); err != nil {
				end()
				runs.Done()
				answer = strings.ReplaceAll(err.Error(), "\n", " ")
			}
			// The next agent adopts the runs that were answered. Nobody would know of a run that starts
			// after this agent has gone, not even the cleanup.
			if _, err := fmt.Fprintln(answers, answer); err != nil {
				unheard = true
				end()
			}
		}
	}
	runs.Wait()
}
