package batch

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/signal"
	"os/user"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/sluice-project/sluice/workload/slurm"
	"github.com/sluice-project/sluice/workload/training"
)

// Variables between the keeper and what runs under it.
const (
	dirVar   = "SLUICE_BATCH_DIR" // where the keeper's socket lies
	binVar   = slurm.VarBin       // where the shims lie
	varNodes = "SLURM_JOB_NODELIST"
	lastDir  = "-last" // behind the name of the shims' directory
)

// assemble is how long the first keeper waits for the others, and they for it.
const assemble = 2 * time.Minute

// doors is on how many ports the first keeper may listen: something else on its
// node may hold the first.
const doors = 8

// Config of a keeper.
type Config struct {
	Args  []string // of the script
	Env   []string
	Self  string // path of this program, which the shims are links to
	Shims []string
	Last  []string  // links for which the node's own programs go first
	Out   io.Writer // the job's log
	// KillWait is between SIGTERM and SIGKILL for the tasks of steps; 0 = 30 s.
	KillWait time.Duration
}

// keeper is the process of a job on one node.
type keeper struct {
	conf    Config
	env     map[string]string
	dir     string // the run's own
	rank    int
	nodes   []string
	parts   []slurm.Part // none: the job is all of a piece
	tasks   *tasks
	outMu   sync.Mutex
	signal  signalPlan
	warning warning
	last    saveDeadline
	leaving departure
	usual   func() []Ulimit

	mu      sync.Mutex
	peers   map[int]*link // by rank
	steps   map[int]*step
	next    int
	rooms   []room        // by rank
	waiting []int         // steps, in the order in which they came
	quiet   chan struct{} // of after the script: no step begins; closed with the last that it left
	shell   int           // pid of the script while it runs
	echoed  syscall.Signal
	echoes  time.Time // until when sruns may pass on echoed once more
}

// step is one srun and the tasks it waits for.
type step struct {
	srun          *link
	req           Launch
	ranks, counts []int
	order         []int    // for each task the place of its node in ranks
	shares        []Launch // for each, what its tasks see of the node and of the job
	held          []held   // what it has to itself; nil: it shares the nodes with all others
	left          int
	worst         int
	ended, failed bool     // a task has
	begun         bool     // its tasks have been started
	early         [][]byte // standard input that came before
	fenced        int      // nodes whose ranks wait for the others
	pairs         map[string]string
}

type signalPlan struct {
	sig   syscall.Signal
	shell bool
	lead  time.Duration
}

// Run keeps the job on this node until its script has ended. It returns the
// script's exit code, on the other nodes 0. The context ends the wait for the
// other nodes; once they have met, signals say how the job is to leave.
func Run(ctx context.Context, conf Config) (int, error) {
	k, err := newKeeper(conf)
	if err != nil {
		return 1, err
	}
	if k.env[slurm.VarNoRequeue] != "" && k.env["SLURM_RESTART_COUNT"] != "0" {
		return 1, errors.New("the job was submitted with --no-requeue and has been started before")
	}
	if k.rank > 0 {
		return k.follow(ctx)
	}
	return k.lead(ctx)
}

func newKeeper(conf Config) (*keeper, error) {
	conf.KillWait = cmp.Or(conf.KillWait, killWait)
	k := &keeper{conf: conf, env: map[string]string{}, peers: map[int]*link{}, steps: map[int]*step{}, usual: sync.OnceValue(usualUlimits)}
	for _, kv := range conf.Env {
		name, v, _ := strings.Cut(kv, "=")
		if _, twice := k.env[name]; !twice {
			k.env[name] = v
		}
	}
	if k.env[slurm.VarScript] == "" || k.env["SLUICE_PROGRESS"] == "" {
		return nil, errors.New("this runs inside a job that was submitted with sbatch")
	}
	var err error
	if k.nodes, err = slurm.Expand(k.env[varNodes]); err != nil {
		return nil, err
	}
	if k.rank, err = strconv.Atoi(k.env["SLURM_NODEID"]); err != nil || k.rank < 0 || k.rank >= len(k.nodes) {
		return nil, fmt.Errorf("node %q of %s", k.env["SLURM_NODEID"], k.env[varNodes])
	}
	k.rooms = make([]room, len(k.nodes))
	if err := k.readParts(); err != nil {
		return nil, err
	}
	k.dir = filepath.Dir(k.env["SLUICE_PROGRESS"])
	bin := filepath.Join(k.dir, "slurm")
	for dir, names := range map[string][]string{bin: conf.Shims, bin + lastDir: conf.Last} {
		if err := os.MkdirAll(dir, 0o755); err != nil {
			return nil, err
		}
		for _, name := range names {
			if err := os.Symlink(conf.Self, filepath.Join(dir, name)); err != nil && !os.IsExist(err) {
				return nil, err
			}
		}
	}
	if mask, err := strconv.ParseUint(k.env["SLURM_UMASK"], 8, 9); err == nil { // that of the submission
		syscall.Umask(int(mask))
	}
	k.prepare(bin)
	k.warning.limit = k.limit()
	k.tasks = newTasks(k.nodes[k.rank], k.env, k.report)
	k.tasks.self = conf.Self
	return k, nil
}

// prepare turns the environment of the keeper into that of the script.
func (k *keeper) prepare(bin string) {
	if text := k.env[slurm.VarSignal]; text != "" {
		text, k.signal.shell = strings.CutPrefix(text, "B:")
		name, secs, _ := strings.Cut(text, "@")
		n, _ := strconv.Atoi(secs)
		k.signal.lead = time.Duration(n) * time.Second
		k.signal.sig = map[string]syscall.Signal{"SIGHUP": syscall.SIGHUP, "SIGINT": syscall.SIGINT, "SIGUSR1": syscall.SIGUSR1, "SIGUSR2": syscall.SIGUSR2, "SIGTERM": syscall.SIGTERM}[name]
	}
	path := k.env[slurm.VarPath]
	if path == "" {
		path = k.env["PATH"]
	}
	k.env["PATH"] = bin + ":" + path + ":" + bin + lastDir
	k.env[dirVar], k.env[binVar] = k.dir, bin
	now := begunAt(bin)
	k.env["SLURM_JOB_START_TIME"] = strconv.FormatInt(now.Unix(), 10)
	limit := k.limit()
	if limit == 0 {
		limit = 365 * 24 * time.Hour // as Slurm's where nothing sets one
	}
	k.env["SLURM_JOB_END_TIME"] = strconv.FormatInt(now.Add(limit).Unix(), 10)
	if k.env["SLURM_ARRAY_TASK_ID"] != "" && k.env["SLURM_ARRAY_JOB_ID"] == "" {
		k.env["SLURM_ARRAY_JOB_ID"] = k.env["SLURM_JOB_ID"] // the first of the array
	}
	if k.env[slurm.VarOpenMode] == "append" {
		k.env["SLURM_OPEN_MODE"] = "a"
	}
	k.defaults()
	// Under Slurm the script itself is no rank.
	for _, name := range []string{"RANK", "LOCAL_RANK", "WORLD_SIZE", "LOCAL_WORLD_SIZE", "NODE_RANK", "NNODES", "GPUS_PER_NODE"} {
		delete(k.env, name)
	}
}

// defaults are variables that a script finds under Slurm whatever it asked for.
// SLURM_TMPDIR is not Slurm's own, but many sites have it.
func (k *keeper) defaults() {
	name := k.env["SLURM_JOB_USER"]
	if u, err := user.Current(); err == nil {
		name = u.Username
	}
	for variable, v := range map[string]string{
		"SLURM_PROCID": "0", "SLURM_LOCALID": "0", "SLURM_GTIDS": "0", "ENVIRONMENT": "BATCH",
		"SLURM_JOB_PARTITION": "sluice", "SLURM_JOB_QOS": "normal", "SLURM_JOB_ACCOUNT": "default",
		"SLURM_JOB_UID": strconv.Itoa(os.Getuid()), "SLURM_JOB_GID": strconv.Itoa(os.Getgid()),
		"SLURM_TOPOLOGY_ADDR": k.nodes[k.rank], "SLURM_TOPOLOGY_ADDR_PATTERN": "node",
		"USER": name, "LOGNAME": name, "HOSTNAME": k.nodes[k.rank],
		"TERM":      "xterm", // without one clear fails, with which many scripts begin their log
		notFoundVar: notFound, pathVar: k.env["PATH"],
	} {
		if k.env[variable] == "" {
			k.env[variable] = v
		}
	}
	k.launchers()
	if dir := filepath.Join(k.dir, "tmp"); os.MkdirAll(dir, 0o700) == nil {
		k.env["SLURM_TMPDIR"] = dir
	}
}

// launchers has every mpirun start its daemons on the job's other nodes with srun, and
// leave them all that the job has there. Hydra is that of MPICH and Intel MPI; a script
// may choose another way for it.
func (k *keeper) launchers() {
	const whole = "--external-launcher"
	variables := map[string]string{"OMPI_MCA_plm_slurm_args": whole, "PRTE_MCA_plm_slurm_args": whole}
	for way, arguments := range map[string]string{"HYDRA_BOOTSTRAP": "HYDRA_LAUNCHER_EXTRA_ARGS", "I_MPI_HYDRA_BOOTSTRAP": "I_MPI_HYDRA_BOOTSTRAP_EXEC_EXTRA_ARGS"} {
		if cmp.Or(k.env[way], "slurm") == "slurm" {
			variables[way], variables[arguments] = "slurm", whole
		}
	}
	for name, v := range variables {
		k.env[name] = cmp.Or(k.env[name], v)
	}
}

// notFound is the function by which bash answers a command that is not on PATH.
// Login shells and scripts that read /etc/profile set PATH anew: srun and its
// like, and what the submission had there, are found all the same. It runs in
// the process that the command was to have.
const (
	pathVar     = "SLUICE_PATH"
	notFoundVar = "BASH_FUNC_command_not_found_handle%%"
	notFound    = `() {  if PATH="$` + pathVar + `" type -P "$1" > /dev/null; then
 PATH="$` + pathVar + `";
 exec "$@";
 fi;
 echo "$0: line ${BASH_LINENO[0]}: $1: command not found" 1>&2;
 return 127
}`
)

func (k *keeper) limit() time.Duration {
	n, _ := strconv.ParseInt(k.env[slurm.VarTimeLimit], 10, 64)
	return time.Duration(n) * time.Second
}

// private are the keeper's own variables, which the script is not shown.
var private = []string{slurm.VarScript, slurm.VarKey, slurm.VarOutput, slurm.VarError, slurm.VarInput, slurm.VarOpenMode, slurm.VarSignal, slurm.VarTimeLimit, slurm.VarNoRequeue, slurm.VarPath, slurm.VarCommand, slurm.VarWorkdir, slurm.VarParts}

// say writes a line of our own into the job's log.
func (k *keeper) say(format string, args ...any) {
	k.outMu.Lock()
	defer k.outMu.Unlock()
	fmt.Fprintf(k.conf.Out, "sluice: "+format+"\n", args...)
}

// ports are where the first keeper can be, in its order of preference: as far
// below those of the ranks' rendezvous as there are of them.
func (k *keeper) ports() (ports [doors]string, err error) {
	n, err := strconv.Atoi(k.env["MASTER_PORT"])
	if err != nil {
		return ports, errors.New("MASTER_PORT is not set")
	}
	for i := range ports {
		ports[i] = strconv.Itoa(training.FirstPort - training.Ports + (n-training.FirstPort+i)%training.Ports)
	}
	return ports, nil
}

// follow starts tasks for the first keeper until that says that all is done.
func (k *keeper) follow(ctx context.Context) (int, error) {
	ports, err := k.ports()
	if err != nil {
		return 1, err
	}
	config, err := identity(k.env[slurm.VarKey])
	if err != nil {
		return 1, err
	}
	// Others may answer there, even the keeper of another job: the key tells.
	ctx, cancel := context.WithTimeout(ctx, assemble)
	defer cancel()
	dialer := &tls.Dialer{NetDialer: &net.Dialer{Timeout: 2 * time.Second}, Config: config}
	var conn net.Conn
	for i := 0; ; i++ {
		if conn, err = dialer.DialContext(ctx, "tcp", net.JoinHostPort(k.env["MASTER_ADDR"], ports[i%doors])); err == nil {
			break
		}
		select {
		case <-ctx.Done():
			return 1, fmt.Errorf("the job's first node was not reached: %w", err)
		case <-time.After(5 * time.Millisecond):
		}
	}
	defer conn.Close()
	l := newLink(conn)
	k.mu.Lock()
	k.peers[0] = l
	k.mu.Unlock()
	defer os.RemoveAll(k.env["SLURM_TMPDIR"])
	defer k.tasks.close()
	if err := l.send(message{Kind: kindHello, Rank: k.rank}); err != nil {
		return 1, err
	}
	stop := k.onSignal(func(sig syscall.Signal) {
		k.killBeforeDeadline(func(time.Duration) { k.tasks.signal(-1, syscall.SIGKILL) })
		if sig == syscall.SIGTERM || !k.signal.shell {
			k.tasks.requestSave(-1, sig)
		}
	})
	defer stop()
	for {
		m, err := l.receive()
		if err != nil {
			return 1, fmt.Errorf("the job's first node is gone: %w", err)
		}
		switch m.Kind {
		case kindLaunch:
			if m.Launch != nil && len(m.Launch.Argv) > 0 {
				k.tasks.launch(m.Step, *m.Launch)
			}
		case kindSignal:
			k.tasks.deliver(m)
		case kindInput:
			k.tasks.input(m.Step, m.Data)
		case kindFence:
			k.tasks.release(m)
		case kindDone:
			return 0, nil
		}
	}
}

// onSignal calls f for each signal that asks the job to save or to end.
func (k *keeper) onSignal(f func(syscall.Signal)) (stop func()) {
	c := make(chan os.Signal, 8)
	signal.Notify(c, syscall.SIGTERM, syscall.SIGINT, syscall.SIGUSR1, syscall.SIGUSR2, syscall.SIGHUP)
	go func() {
		for s := range c {
			f(s.(syscall.Signal))
		}
	}()
	return func() { signal.Stop(c); close(c) }
}

// report passes on what a task of this node says: to its srun on the first
// node, to the first keeper on others.
func (k *keeper) report(m message) {
	if k.rank == 0 {
		k.deliver(m)
		return
	}
	k.mu.Lock()
	l := k.peers[0]
	k.mu.Unlock()
	l.send(m)
}

// lead gathers the nodes, runs the script and serves its steps.
func (k *keeper) lead(ctx context.Context) (int, error) {
	if err := k.gather(ctx); err != nil {
		return 1, err
	}
	var listener net.Listener
	err := socket(k.dir, func(path string) error {
		os.Remove(path)
		l, err := net.ListenUnix("unix", &net.UnixAddr{Name: path, Net: "unix"})
		if err == nil {
			l.SetUnlinkOnClose(false) // by then the path names another directory
			err = os.Chmod(path, 0o600)
			listener = l
		}
		return err
	})
	if err != nil {
		return 1, err
	}
	defer listener.Close()
	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			go k.serve(newLink(conn))
		}
	}()
	code, err := k.script()
	k.tasks.close()
	k.mu.Lock()
	defer k.mu.Unlock()
	for _, l := range k.peers {
		l.send(message{Kind: kindDone})
		l.conn.Close()
	}
	return code, err
}

// gather waits for the other nodes.
func (k *keeper) gather(ctx context.Context) error {
	if len(k.nodes) == 1 {
		return nil
	}
	ports, err := k.ports()
	if err != nil {
		return err
	}
	config, err := identity(k.env[slurm.VarKey])
	if err != nil {
		return err
	}
	var tcp net.Listener
	for _, port := range ports {
		if tcp, err = net.Listen("tcp", ":"+port); err == nil {
			break
		}
	}
	if err != nil {
		return err
	}
	defer tcp.Close()
	defer context.AfterFunc(ctx, func() { tcp.Close() })()
	limit := time.Now().Add(assemble)
	tcp.(*net.TCPListener).SetDeadline(limit)
	called := make(chan struct{}, len(k.nodes))
	go func() {
		for {
			conn, err := tcp.Accept()
			if err != nil {
				close(called)
				return
			}
			// One at a time would let a stranger who says nothing hold up the job.
			go k.hello(tls.Server(conn, config), limit, called)
		}
	}()
	for range len(k.nodes) - 1 {
		if _, ok := <-called; !ok {
			if ctx.Err() != nil {
				return errors.New("the job was stopped before its nodes had met")
			}
			return fmt.Errorf("only %d of the job's %d nodes have connected within %s", len(k.peers)+1, len(k.nodes), assemble)
		}
	}
	return nil
}

func (k *keeper) hello(conn net.Conn, limit time.Time, called chan<- struct{}) {
	conn.SetDeadline(limit)
	l := newLink(conn)
	m, err := l.receive()
	k.mu.Lock()
	if err != nil || m.Kind != kindHello || m.Rank <= 0 || m.Rank >= len(k.nodes) || k.peers[m.Rank] != nil {
		k.mu.Unlock()
		conn.Close()
		return
	}
	k.peers[m.Rank] = l
	k.mu.Unlock()
	conn.SetDeadline(time.Time{})
	go func() {
		for {
			r, err := l.receive()
			if err != nil {
				k.lost(m.Rank)
				return
			}
			k.deliver(r)
		}
	}()
	called <- struct{}{}
}
