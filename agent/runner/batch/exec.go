package batch

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"syscall"
	"time"

	"github.com/sluice-project/sluice/workload/slurm"
)

// Enter executes a command inside a batch job on this node, with the script's environment. The given
// environment is the keeper's, followed by the caller's additions. It returns only on failure.
func Enter(conf Config, argv []string) error {
	k, err := newKeeper(conf)
	if err != nil {
		return err
	}
	for _, name := range private {
		delete(k.env, name)
	}
	k.restrictToPart(k.env)
	// Nothing is submitted, so there is no script to be found.
	delete(k.env, "ENVIRONMENT")
	dir, err := os.Getwd()
	if err != nil {
		return err
	}
	if k.env[slurm.VarOutside] == "" && k.env[execVar] == "" {
		argv = Within(conf.Self, k.env, argv)
	}
	path, err := lookPath(argv[0], dir, k.env["PATH"])
	if err != nil {
		return err
	}
	return fmt.Errorf("%s: %w", argv[0], syscall.Exec(path, argv, flat(k.env)))
}

// begunAt returns when the keeper on this node started, which is when it created the directory of its
// shims.
func begunAt(bin string) time.Time {
	if info, err := os.Stat(bin); err == nil {
		return info.ModTime()
	}
	return time.Now()
}

// These are the targets of an external signal.
const (
	ToSteps  = "steps"
	ToScript = "script" // Only the shell gets the signal.
	ToAll    = "all"
	// ToTimer signals no process. It gives the keeper a new time limit, in seconds, in place of the step.
	ToTimer = "timer"
)

// Signal asks the keeper of the enclosing job to send a signal, and returns how many tasks and scripts it
// reached. Signal 0 terminates a step, and kills it after KillWait.
func Signal(env func(string) string, scope string, step int, sig syscall.Signal) (int, error) {
	if env("SLURM_NODEID") != "0" {
		return 0, nil // The keeper of the first node reaches all tasks.
	}
	l, err := dialSocket(filepath.Dir(env("SLUICE_PROGRESS")))
	if err != nil {
		return 0, err
	}
	defer l.conn.Close()
	order := message{Kind: kindOrder, Text: scope, Step: step, Signal: int(sig)}
	if scope == ToTimer { // A separate kind keeps an older keeper from taking it for a signal.
		order = message{Kind: kindLimit, Code: step}
	}
	if err := l.send(order); err != nil {
		return 0, err
	}
	m, err := l.receive()
	switch {
	case err != nil:
		return 0, errors.New("the job was started by an agent that passed on no signals")
	case m.Kind == kindRefuse:
		return 0, errors.New(m.Text)
	}
	return m.Code, nil
}

// echoWindow is how long a signal from srun may be a duplicate of one that its script has just received.
const echoWindow = time.Second

// deliverSignal sends an external signal to the job's processes.
func (k *keeper) deliverSignal(m message) (reached int, err error) {
	sig := syscall.Signal(m.Signal)
	k.mu.Lock()
	var steps []int
	for id, s := range k.steps { // counted and signalled alike: order does not matter
		if s.left > 0 && (m.Step < 0 || id == m.Step) {
			steps, reached = append(steps, id), reached+s.left
		}
	}
	shell := k.shell
	if m.Text == ToAll {
		k.echoed, k.echoes = sig, time.Now().Add(echoWindow)
	}
	k.mu.Unlock()
	if m.Text == ToScript {
		steps, reached = nil, 0
	}
	if m.Text != ToSteps && shell > 0 {
		to := shell
		if m.Text == ToAll {
			to = -shell
		}
		if err := syscall.Kill(to, sig); err == nil {
			reached++
		}
	}
	if m.Step >= 0 && len(steps) == 0 {
		return 0, fmt.Errorf("the job has no step %d that runs", m.Step)
	}
	for _, id := range steps {
		if sig == 0 {
			k.end(id)
			time.AfterFunc(k.conf.KillWait, func() { k.broadcast(id, syscall.SIGKILL) })
			continue
		}
		k.broadcast(id, sig)
	}
	return reached, nil
}

// isEcho reports whether srun is forwarding a signal that the keeper has already sent to its tasks.
func (k *keeper) isEcho(sig syscall.Signal) bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	return sig == k.echoed && time.Now().Before(k.echoes)
}

// setScriptPID records the script's pid, or 0 once it is about to be reaped.
func (k *keeper) setScriptPID(pid int) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.shell = pid
}

// ParseSignalArgs parses the arguments with which the keeper's program is called to send a signal.
func ParseSignalArgs(args []string) (scope string, step int, sig syscall.Signal, err error) {
	if len(args) != 3 {
		return "", 0, 0, errors.New("a signal has a scope, a step and a number")
	}
	step, err = strconv.Atoi(args[1])
	n, bad := strconv.Atoi(args[2])
	return args[0], step, syscall.Signal(n), errors.Join(err, bad)
}
