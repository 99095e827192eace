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

// pilotLog is what the pilot itself has to say, beside the run directories.
const pilotLog = "pilot.log"

// pilot is the one process that hosts all workloads with Spec.Piloted, see shim.Host.
// It outlives the agent as shims do: what it holds goes on under its leases, and it ends
// with the last of that. The next agent adopts the runs and has a pilot of its own, of
// its own version, for new ones.
type pilot struct {
	mu        sync.Mutex
	crew      *crew         // nil where there is no pilot
	patience  time.Duration // default startLimit
	hungAfter time.Duration // default hungAfter
}

// crew is one such process and those who wait for its answers, in the order in which they
// asked. Orders do not wait for one another's answers: a hall starts a thousand at once.
type crew struct {
	orders  io.WriteCloser // a run directory a line
	answers io.ReadCloser  // "ok" a line, or what failed
	waiting []chan error
	heard   time.Time // when it answered last, or was asked after it had answered all
	left    bool      // it gets no more orders, and ends with what it runs
	process *os.Process
	gone    chan struct{} // closed once the process has ended
}

const (
	// crewFull bounds the orders that wait for an answer: more would fill the pipe, and who
	// writes would wait with them.
	crewFull = 256
	// hungAfter is how long a pilot may leave orders without any answer before it is ended.
	// On a machine with far too much to do it takes more than a minute to come to them.
	hungAfter = 2 * time.Minute
)

// order has the pilot run a directory; the answer says that it does. There is one pilot at a
// time: one that is slow is waited for, and one that hangs has ended before there is another.
func (p *pilot) order(ctx context.Context, config Config, dir string) (<-chan error, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	p.endHung(config)
	if p.crew == nil {
		if err := p.start(config); err != nil {
			return nil, fmt.Errorf("pilot: %w", err)
		}
	}
	c, answer := p.crew, make(chan error, 1)
	if len(c.waiting) >= crewFull {
		return nil, fmt.Errorf("the pilot has %d orders to come to", len(c.waiting))
	}
	if len(c.waiting) == 0 {
		c.heard = time.Now()
	}
	c.waiting = append(c.waiting, answer)
	io.WriteString(c.orders, dir+"\n") // whoever waits for one that has ended is told by hear
	return answer, nil
}

// endHung ends a pilot that has not answered for too long; p.mu is held.
func (p *pilot) endHung(config Config) {
	if c := p.crew; c != nil && len(c.waiting) > 0 && time.Since(c.heard) > cmp.Or(p.hungAfter, hungAfter) {
		config.Log.Error("the pilot does not answer and is ended", "pid", c.process.Pid, "orders", len(c.waiting))
		c.end()
		p.dismiss(c)
	}
}

// hear hands each answer to who waits for it, until the pilot ends or is left.
func (p *pilot) hear(c *crew) {
	in := bufio.NewReaderSize(c.answers, 4096)
	for {
		line, err := in.ReadString('\n')
		p.mu.Lock()
		if err != nil {
			break
		}
		c.heard = time.Now()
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
	if !c.left {
		c.end() // it closes its answers as it ends, and must have before there is another
	}
	p.dismiss(c)
}

// dismiss tells who waits for a pilot's answers that none will come; p.mu is held.
func (p *pilot) dismiss(c *crew) {
	c.leave()
	if p.crew == c {
		p.crew = nil
	}
	for _, w := range c.waiting {
		w <- errors.New("the pilot gave no answer")
	}
	c.waiting = nil
}

// end waits for a process that is about to end, and kills one that is not.
func (c *crew) end() {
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
	argv := append(slices.Clone(config.Pilot), config.Root) // which people tell it by
	cmd := exec.Command(argv[0], argv[1:]...)
	cmd.Env = append([]string{"PATH=" + defaultPath}, config.ShimEnv...)
	cmd.Stderr, cmd.Dir, cmd.ExtraFiles = log, "/", []*os.File{in}
	// A session of its own, and a place among the shims: what ends the agent must not
	// reach it.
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
	p.crew = &crew{orders: orders, answers: out, process: cmd.Process, gone: make(chan struct{})}
	go func(gone chan struct{}) {
		cmd.Wait()
		close(gone)
	}(p.crew.gone)
	go p.hear(p.crew)
	return nil
}

// close gives the pilot no more orders: it ends with what it runs.
func (p *pilot) close() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.crew != nil {
		p.crew.leave()
		p.crew = nil
	}
}

func (c *crew) leave() {
	c.left = true
	c.orders.Close()
	c.answers.Close()
}

// board starts a workload with the pilot.
func (r *Runner) board(ctx context.Context, dir string, file shim.Spec) (Run, error) {
	if err := shim.WriteJSON(dir, shim.SpecFile, file, false); err != nil {
		return Run{}, err
	}
	answer, err := r.pilot.order(ctx, r.config, dir)
	if err != nil {
		return Run{}, err
	}
	late := time.NewTimer(cmp.Or(r.pilot.patience, startLimit))
	defer late.Stop()
	select {
	case err = <-answer:
	case <-late.C:
		return Run{}, unanswered{answer}
	}
	if err != nil {
		return Run{}, err
	}
	return r.begun(dir, file.Meta)
}

// unanswered is the start of a workload that the pilot has not come to in time. It may still.
type unanswered struct{ answer <-chan error }

func (unanswered) Error() string { return "the pilot is busy and has not come to it yet" }

// withdraw takes back an order that the pilot has not come to: it shall start nothing, and what
// it was about to start ends. Until that is so the directory stays, by which others find it.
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
			r.pilot.endHung(r.config)
			r.pilot.mu.Unlock()
		}
	}
}

// hosted reports whether a pilot that lives runs a directory.
func hosted(dir string) bool {
	var state shim.State
	return shim.ReadJSON(dir, shim.StateFile, &state) == nil && state.Hosted() && state.Shim.Alive()
}

// Pilot is the process that hosts workloads for a Runner: run directories come in by
// lines, and each is answered by one. It returns once no more can come and all have
// ended, or at the end of ctx, which every workload is asked to end with.
func Pilot(ctx context.Context, orders io.Reader, answers io.Writer, work shim.Work) {
	// The kernel shall rather take another than the one who must stop a thousand miners.
	os.WriteFile("/proc/self/oom_score_adj", []byte("-900"), 0)
	var runs sync.WaitGroup
	lines := make(chan string)
	go func() {
		defer close(lines)
		for in := bufio.NewScanner(orders); in.Scan(); {
			lines <- in.Text()
		}
	}()
	unheard := false // who gives the orders has gone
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
				CollectSeldom()
			}
			answer := "ok"
			life, end := context.WithCancel(ctx)
			if err := shim.Host(life, dir, work, func() { end(); runs.Done() }); err != nil {
				end()
				runs.Done()
				answer = strings.ReplaceAll(err.Error(), "\n", " ")
			}
			// The next agent adopts what was answered. Of what comes after the end of this one
			// nobody knows, not even who clears up behind it.
			if _, err := fmt.Fprintln(answers, answer); err != nil {
				unheard = true
				end()
			}
		}
	}
	runs.Wait()
}
