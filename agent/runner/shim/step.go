//go:build linux

package shim

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/signal"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/sluice-project/sluice/workload/slurm"
)

// The script of a batch job and its steps run on the node, and each may be one in a container
// instead. They have no right to make one. Their shim has: it takes such wishes on a socket in
// the run's work directory, and the container has what the job has, and no more.

// stepSocket is the name of that socket.
const stepSocket = "containers"

// StepPrefix marks the call of this program that prepares the container of a step. It has to
// know images and registries, which this package does not.
const StepPrefix = "step:"

// VarRegistry gives Secrets.Registry to that call. Only root can read its environment.
const VarRegistry = "SLUICE_REGISTRY"

// Step is a command that is to run in a container.
type Step struct {
	slurm.Container
	Argv     []string `json:"argv"`
	Environ  []string `json:"environ"`
	Terminal bool     `json:"terminal,omitempty"`
}

// StepDir is where what belongs to a step's container lies: below the run's directory, by the
// pid of the process that prepares it and becomes its runtime.
func StepDir(run string, pid int) string {
	return filepath.Join(run, "steps", strconv.Itoa(pid))
}

// SharedMemory is the directory that is /dev/shm to all containers of a run's steps.
func SharedMemory(id string) string { return "/dev/shm/sluice-steps-" + id }

// takeSteps listens for wishes of the workload.
func (k *keeper) takeSteps() error {
	work := filepath.Join(k.dir, "work")
	l, err := listenAt(work, stepSocket)
	if err != nil {
		return err
	}
	path := filepath.Join(work, stepSocket)
	if k.spec.Switch {
		err = os.Lchown(path, int(k.spec.UID), int(k.spec.GID))
	}
	if err = errors.Join(err, os.Chmod(path, 0o600)); err != nil {
		l.Close()
		return err
	}
	go func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			go k.serveStep(conn.(*net.UnixConn))
		}
	}()
	return nil
}

// serveStep answers one wish. The container ends with the connection.
func (k *keeper) serveStep(conn *net.UnixConn) {
	v := &visiting{UnixConn: conn}
	defer k.part(v)
	answer(v, func(r Request) (State, error) {
		switch r.Op {
		case "visit":
			return State{}, k.house(v)
		case "visit-signal":
			k.signalGuest(v.guest, unix.Signal(r.Signal))
			return State{}, nil
		}
		return State{}, unknownOp(r.Op)
	})
}

// house starts what prepares a container and becomes its runtime. What goes wrong there is
// told on the step's standard error.
func (k *keeper) house(v *visiting) error {
	defer v.drop()
	if len(v.files) != visitFiles || v.guest != nil {
		return errors.New("a step brings its files, and is one")
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.reaped || k.state.Work.PID <= 0 {
		return errors.New("the job has ended")
	}
	said := v.files[visitErr].Fd()
	attr := &syscall.ProcAttr{Dir: "/", Files: []uintptr{v.files[visitIn].Fd(), v.files[visitOut].Fd(), said, said, v.files[visitSpec].Fd()},
		Sys: &syscall.SysProcAttr{Setsid: true, Cloneflags: unix.CLONE_NEWNS}}
	if k.registry != nil {
		attr.Env = []string{VarRegistry + "=" + string(k.registry)}
	}
	guest, err := k.admitted(append(slices.Clone(os.Args[:len(os.Args)-1]), StepPrefix+k.dir), attr, k.spec.Isolate.stepSpaces())
	if err != nil {
		return err
	}
	v.await(guest, func() {
		k.followStep(guest)
		k.evict(guest, unix.SIGKILL) // what it has left behind
		os.RemoveAll(StepDir(k.dir, guest.pid))
	})
	return nil
}

// stepSpaces are the namespaces that a step's container shares with the job: where ranks find
// one another. Its files are its own.
func (i *Isolation) stepSpaces() []string {
	return slices.DeleteFunc(i.spaces(), func(name string) bool { return name == "mnt" })
}

// followStep returns when a container's runtime has ended, which waits for all that is in it:
// so what outlives its first process is ended here.
func (k *keeper) followStep(guest *visitor) {
	over := func() bool {
		select {
		case <-guest.ended:
			return true
		default:
			return false
		}
	}
	awaitContainer(StepDir(k.dir, guest.pid), over, func(first int) {
		for lives := true; lives && guest.files == "" && !over(); time.Sleep(10 * time.Millisecond) {
			k.mu.Lock()
			guest.files, lives = processes().filesOf(first, guest.pid)
			k.mu.Unlock()
		}
	})
	for !over() {
		k.mu.Lock()
		all := processes()
		if guest.files == "" { // the first process had ended before it was found
			guest.files = all.filesBelow(guest.pid)
		}
		for pid, p := range all { // each by itself: order does not matter
			if p.local != guest.pid && guest.holds(pid) { // the runtime tells how the first process ended
				unix.Kill(p.local, unix.SIGKILL)
			}
		}
		k.mu.Unlock()
		select {
		case <-guest.ended:
		case <-time.After(20 * time.Millisecond):
		}
	}
}

// filesOf is the mount namespace of a container's first process; "" while that is still its
// runtime's, which must not be taken for a part of the container.
func (f family) filesOf(first, runtime int) (files string, lives bool) {
	own := ""
	for pid, p := range f { // one has each number
		switch p.local {
		case first:
			files = mountsOf(pid)
		case runtime:
			own = mountsOf(pid)
		}
	}
	if files != "" && (files == own || own == "") { // who has not seen the runtime cannot tell
		return "", true
	}
	return files, files != ""
}

// mountsOf names the mount namespace of a process; "" of one that has ended.
func mountsOf(pid int) string {
	name, _ := os.Readlink(filepath.Join("/proc", strconv.Itoa(pid), "ns", "mnt"))
	return name
}

// filesBelow is the mount namespace of what a container's runtime has taken over from its
// first process; "" where that is nothing, as the runtime has helpers in its own.
func (f family) filesBelow(runtime int) string {
	for pid, p := range f { // all of them have the same
		if f[p.parent].local != runtime {
			continue
		}
		if files, own := mountsOf(pid), mountsOf(p.parent); files != own && own != "" {
			return files
		}
	}
	return ""
}

// holds reports whether a process, by the machine's pid, is in the guest's container.
func (v *visitor) holds(pid int) bool {
	if v.files == "" {
		return false
	}
	return mountsOf(pid) == v.files
}

// asked keeps the descriptor of the wish: what is to be hidden takes its place later.
var asked *os.File

// ForgetSteps removes what the containers of a run's steps have left.
func ForgetSteps(run string, spec Spec) {
	if spec.Steps {
		os.RemoveAll(SharedMemory(spec.ID))
		os.RemoveAll(filepath.Join(run, "steps"))
	}
}

// TakeStep reads what is to run, in the process that prepares it.
func TakeStep() (s Step, err error) {
	asked = os.NewFile(guardSpecFD, "step")
	text, err := io.ReadAll(io.NewSectionReader(asked, 0, 1<<30))
	if err == nil {
		err = json.Unmarshal(text, &s)
	}
	if err == nil && len(s.Argv) == 0 {
		err = errors.New("no command")
	}
	return s, err
}

// EnterStep becomes the runtime of a container that has been prepared in dir for a step of a
// run: with the job's namespaces, and with this environment, which is written to no disk. It
// returns only on failure, which it has told.
func EnterStep(run, container Spec, dir string, env []string) int {
	runtime.LockOSThread()
	err := joinSpaces(run.Isolate.stepSpaces())
	if err == nil {
		var memory *os.File
		if memory, err = (Secrets{Env: env}).InMemory(); err == nil {
			err = unix.Dup3(int(memory.Fd()), SecretsFD, unix.O_CLOEXEC)
		}
	}
	container.Secrets, container.SecretsDir = true, ""
	if err == nil {
		err = WriteJSON(dir, SpecFile, container, false)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 127
	}
	return guard(dir)
}

// Within runs a command in the container that its environment names, with its own standard
// files, and returns the exit code. It is the step's process on the node: signals for the step
// come here.
func Within(argv []string) (int, error) {
	box, err := slurm.ContainerOf(os.Getenv)
	if err != nil {
		return 0, err
	}
	client, err := dialAt(filepath.Dir(os.Getenv("SLUICE_PROGRESS")), stepSocket)
	if err != nil {
		return 0, fmt.Errorf("no container can be started on this node, which needs crun and an agent that is root: %w", err)
	}
	// Before the command can begin: whoever sees that it has may send one.
	signals := make(chan os.Signal, 8)
	signal.Notify(signals, unix.SIGTERM, unix.SIGINT, unix.SIGHUP, unix.SIGQUIT, unix.SIGUSR1, unix.SIGUSR2, unix.SIGCONT, unix.SIGWINCH)
	_, ioctl := unix.IoctlGetTermios(0, unix.TCGETS)
	v, err := client.begin(Step{Container: box, Argv: argv, Environ: os.Environ(), Terminal: ioctl == nil}, os.Stdin, os.Stdout, os.Stderr)
	if err != nil {
		client.Close()
		if refusal, ok := errors.AsType[*ReplyError](err); ok {
			return 0, errors.New(refusal.Text)
		}
		return 0, err
	}
	defer v.Close()
	go func() {
		for s := range signals {
			v.Signal(int(s.(syscall.Signal)))
		}
	}()
	return v.Wait()
}
