package batch

import (
	"bytes"
	"io"
	"maps"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"

	"github.com/sluice-project/sluice/workload/cuda"
	"github.com/sluice-project/sluice/workload/slurm"
	"github.com/sluice-project/sluice/workload/training"
)

// tasks starts and signals the tasks of one node.
type tasks struct {
	node   string
	own    map[string]string // what differs from node to node
	self   string            // path of this program
	report func(message)

	mu     sync.Mutex
	pmi    map[int]*pmi // by step
	closed bool
	live   map[*exec.Cmd]int // step
	feeds  map[*exec.Cmd]*inputBuffer
	wg     sync.WaitGroup
}

// ofNode are the variables that a task takes from its node, whatever srun had.
var ofNode = []string{cuda.VarVisible, cuda.VarUUIDs, "SLUICE_NODE", "SLUICE_PROGRESS", "SLUICE_ORDERS", "SLUICE_HOSTFILE", "SLUICE_CHECKPOINT_DIR",
	"SLUICE_RESUME_DIR", "SLUICE_RESUME_PATH", "SLUICE_RESUME_STEP",
	"SLURMD_NODENAME", "SLURM_TOPOLOGY_ADDR", "SLURM_TMPDIR", "HOSTNAME", "SLURM_JOB_GPUS", "SLURM_GPUS_ON_NODE", dirVar, binVar}

func newTasks(node string, own map[string]string, report func(message)) *tasks {
	return &tasks{node: node, own: own, report: report, live: map[*exec.Cmd]int{}, feeds: map[*exec.Cmd]*inputBuffer{}, pmi: map[int]*pmi{}}
}

// launch starts this node's tasks of a step and reports each end.
func (t *tasks) launch(step int, l Launch) {
	if l.MPI {
		t.mu.Lock()
		t.pmi[step] = newPMI(t.own["SLURM_JOB_ID"]+"."+strconv.Itoa(step), l, func(m message) { m.Step = step; t.report(m) })
		t.mu.Unlock()
	}
	for i := range l.Count {
		t.start(step, l, i)
	}
}

func (t *tasks) start(step int, l Launch, local int) {
	task := l.task(local)
	report := func(m message) {
		m.Step, m.Task, m.Rank, m.Node, m.Section = step, task, l.NodeID, t.node, l.Section
		t.report(m)
	}
	fail := func(code int, text string) {
		report(message{Kind: kindOutput, Stream: 2, Data: []byte(text + "\n")})
		report(message{Kind: kindExit, Code: code})
	}
	noPipe := func() { fail(1, "srun: error: "+t.node+": task "+strconv.Itoa(task)+": no pipe") }
	env := t.environ(step, l, local)
	argv, dir := l.Argv, l.Dir
	if contained(env) {
		argv, dir = Within(t.self, env, argv), "/" // srun may have been called in a container, too
	}
	path, err := lookPath(argv[0], dir, env["PATH"])
	if err != nil {
		words, code := NotStarted(argv[0], err)
		fail(code, words)
		return
	}
	cmd := &exec.Cmd{Path: path, Args: argv, Dir: dir, Env: flat(env),
		// A group of its own: what the agent sends to the keeper must not reach the
		// tasks twice.
		SysProcAttr: &syscall.SysProcAttr{Setpgid: true, Pdeathsig: 0}}
	var in *inputBuffer
	var stdin io.WriteCloser
	if l.Reader != nil && *l.Reader != task {
		l.Open, l.Input = false, nil
	}
	if l.Open {
		in = newInputBuffer(l.Input)
		if stdin, err = cmd.StdinPipe(); err != nil {
			noPipe()
			return
		}
	} else if len(l.Input) > 0 {
		cmd.Stdin, cmd.WaitDelay = bytes.NewReader(l.Input), drainTimeout
	}
	out, err := newPipes(cmd, false, func(stream int, data []byte) {
		report(message{Kind: kindOutput, Stream: stream, Data: slices.Clone(data)})
	})
	if err != nil {
		noPipe()
		return
	}
	t.mu.Lock()
	if p := t.pmi[step]; p != nil {
		var f *os.File
		if f, err = p.attach(task); f != nil {
			defer f.Close()
			cmd.ExtraFiles = []*os.File{f}
			maps.Copy(env, p.environ(task))
			cmd.Env = flat(env)
		}
	}
	if t.closed {
		err = os.ErrClosed
	} else if err == nil {
		err = withUmask(l.Umask, func() error {
			return startWithUlimits(l.Ulimits, cmd, func(text string) { report(message{Kind: kindOutput, Stream: 2, Data: []byte(text + "\n")}) })
		})
	}
	if err == nil {
		t.live[cmd] = step
		if in != nil {
			t.feeds[cmd] = in
			go in.copyTo(stdin)
		}
		t.wg.Add(1)
	}
	t.mu.Unlock()
	out.closeWriteEnds()
	if err != nil {
		words, code := NotStarted(l.Argv[0], err)
		fail(code, words)
		return
	}
	go func() {
		defer t.wg.Done()
		cmd.Wait()
		out.finish() // all output comes before the exit
		t.mu.Lock()
		delete(t.live, cmd)
		if in != nil {
			delete(t.feeds, cmd)
			in.add(nil)
		}
		t.mu.Unlock()
		report(message{Kind: kindExit, Code: exitCode(cmd.ProcessState), Text: endMessage(cmd.ProcessState)})
	}()
}

// environ is the environment of one task: that of srun, with what belongs to
// the node and to the task on top.
func (t *tasks) environ(step int, l Launch, local int) map[string]string {
	env := map[string]string{}
	for _, kv := range l.Env {
		k, v, _ := strings.Cut(kv, "=")
		env[k] = v
	}
	if env[training.VarTorchrunProcesses] == env["SLURM_GPUS_ON_NODE"] { // It is the default for srun's caller.
		delete(env, training.VarTorchrunProcesses)
	}
	// The shims lie elsewhere on each node.
	if there := env[binVar]; there != "" {
		env["PATH"] = strings.ReplaceAll(env["PATH"], there, t.own[binVar])
		env[pathVar] = strings.ReplaceAll(env[pathVar], there, t.own[binVar])
	}
	for _, name := range ofNode {
		if v, ok := t.own[name]; ok {
			env[name] = v
		} else {
			delete(env, name)
		}
	}
	for name, v := range l.Vars {
		if env[name] = v; v == "" {
			delete(env, name)
		}
	}
	total := 0
	for _, n := range l.Counts {
		total += n
	}
	for k, v := range map[string]string{
		"SLURM_PROCID": strconv.Itoa(l.task(local)), "SLURM_LOCALID": strconv.Itoa(local), "SLURM_GTIDS": gtids(l), "SLURM_NODEID": strconv.Itoa(l.NodeID),
		"SLURM_STEP_ID": strconv.Itoa(step), "SLURM_STEPID": strconv.Itoa(step), "SLURM_STEP_NUM_TASKS": strconv.Itoa(total), "SLURM_NTASKS": strconv.Itoa(total), "SLURM_NPROCS": strconv.Itoa(total),
		"SLURM_STEP_NODELIST": slurm.Compress(l.List), "SLURM_STEP_NUM_NODES": strconv.Itoa(len(l.List)), "SLURM_NNODES": strconv.Itoa(len(l.List)),
		"SLURM_STEP_TASKS_PER_NODE": slurm.Repeats(l.Counts), "SLURM_TASKS_PER_NODE": slurm.Repeats(l.Counts),
	} {
		env[k] = v
	}
	for name, n := range map[string]int{"SLURM_NTASKS_PER_NODE": l.PerNode, "SLURM_CPUS_PER_TASK": l.CPUs} {
		if n > 0 { // what srun was told goes before what the script asked for
			env[name] = strconv.Itoa(n)
		}
	}
	if l.Blind || len(l.Places) > 0 {
		restrictGPUs(env, l.Places)
	}
	env["SLURM_LAUNCH_NODE_IPADDR"], env["SLURM_SRUN_COMM_HOST"] = t.own["MASTER_ADDR"], t.own["MASTER_ADDR"]
	env["SLURM_STEP_GPUS"] = env["SLURM_JOB_GPUS"]
	if all := env[cuda.VarVisible]; all != "" {
		places := l.Bind.Visible(local, strings.Count(all, ",")+1, l.GPUs)
		env[cuda.VarVisible], env[cuda.VarUUIDs] = pick(all, places), pick(env[cuda.VarUUIDs], places)
	}
	t.setTorchrunDefaults(env, l)
	return env
}

// setTorchrunDefaults lets a step of one task per node run a bare torchrun. Only the address of the job's
// first node is known, so a step of several nodes must begin there.
func (t *tasks) setTorchrunDefaults(env map[string]string, l Launch) {
	gpus := env[cuda.VarVisible]
	if gpus == "" || slices.ContainsFunc(l.Counts, func(n int) bool { return n != 1 }) {
		return
	}
	nodes, _ := slurm.Expand(t.own[varNodes]) // The keeper has checked the list.
	if len(l.List) > 1 && slices.Index(nodes, l.List[0]) != 0 {
		return
	}
	training.Torchrun{Nodes: len(l.List), NodeRank: l.NodeID, GPUs: strings.Count(gpus, ",") + 1,
		MasterAddr: t.own["MASTER_ADDR"], MasterPort: t.own["MASTER_PORT"]}.SetDefaults(env, l.Argv)
}

// gtids lists the tasks of a step on this node.
func gtids(l Launch) string {
	var ids []string
	for i := range l.Count {
		ids = append(ids, strconv.Itoa(l.task(i)))
	}
	return strings.Join(ids, ",")
}

// release lets the ranks of a step on this node go on.
func (t *tasks) release(m message) {
	t.mu.Lock()
	p := t.pmi[m.Step]
	t.mu.Unlock()
	if p != nil {
		p.release(m.Pairs)
	}
}

// deliver carries out a message of kindSignal.
func (t *tasks) deliver(m message) {
	if m.Save {
		t.requestSave(m.Step, syscall.Signal(m.Signal))
	} else {
		t.signal(m.Step, syscall.Signal(m.Signal))
	}
}

// signal reaches every process group of a step; step -1 is all of them.
func (t *tasks) signal(step int, sig syscall.Signal) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for cmd, s := range t.live {
		if step < 0 || s == step {
			syscall.Kill(-cmd.Process.Pid, sig)
		}
	}
}

// close ends all tasks; no other is started.
func (t *tasks) close() {
	t.mu.Lock()
	t.closed = true
	t.mu.Unlock()
	t.signal(-1, syscall.SIGKILL)
	t.wg.Wait()
}

func exitCode(s *os.ProcessState) int {
	if ws, ok := s.Sys().(syscall.WaitStatus); ok && ws.Signaled() {
		return 128 + int(ws.Signal())
	}
	return s.ExitCode()
}

// lookPath finds a program as the task's own shell would.
func lookPath(name, dir, path string) (string, error) {
	if strings.Contains(name, "/") {
		return name, nil
	}
	for _, d := range strings.Split(path, ":") {
		if d == "" {
			d = dir
		}
		file := d + "/" + name
		if s, err := os.Stat(file); err == nil && !s.IsDir() && s.Mode()&0o111 != 0 {
			return file, nil
		}
	}
	return "", &exec.Error{Name: name, Err: exec.ErrNotFound}
}

func flat(env map[string]string) []string {
	var out []string
	for k, v := range env {
		out = append(out, k+"="+v)
	}
	return out
}
