package slurm

import (
	"errors"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/sluice-project/sluice/workload"
)

// Step is the command line of srun.
type Step struct {
	Argv      []string // the program of a task
	Name      string   // of the job that the step is, where it is one
	Nodes     []string // --nodelist; empty = any
	NodeCount int      // 0 = as the job
	Tasks     int      // 0 = as the job
	PerNode   int
	Exclude   []string // --exclude: nodes that it leaves out
	Order     Distribution
	Limit     time.Duration // --time of the step; 0 = as the job
	// Patience: --immediate, how long it may wait to begin; 0 = for ever.
	Patience time.Duration
	GPUs     int // for each task; 0 = as the job
	NodeGPUs int // on each node
	AllGPUs  int // of the step
	CPUs     int // for each task
	// Alone: --exclusive or --exact, or GPUs of its own. Such a step waits until
	// others have left it what it asks for.
	Alone   bool
	Overlap bool
	NoGPUs  bool // --gres=none, or a count of 0
	// Launcher: the tasks are daemons of mpirun, which share the whole job.
	Launcher bool
	Bind     Bind // --gpu-bind
	// KillBad: -K, the first task that fails ends the step. Wait: -W, so long after
	// the first that ends; 0 = never.
	KillBad bool
	MPI     bool // --mpi
	Wait    time.Duration
	// Notes say what has no effect here, one option each.
	Notes   []string
	From    int    // --relative: the first node, by its place in the job
	Several bool   // --multi-prog: Argv is the file that says which program each task runs
	Append  bool   // --open-mode
	Input   string // file for standard input; none = nothing
	Reader  *int   // the only task that has standard input: --input=N
	PTY     bool
	Plain   []string // options of containers, which none is started for
	// Container holds what the step says of one, as With reads it.
	Container []ContainerOption
	Label     bool
	Quiet     bool
	Verbose   int
	TestOnly  bool
	Dir       string
	Output    string
	Error     string
	Export    string
	Job       string // --jobid
	// Of a step that is a job of its own, Options are the job's: those that sbatch knows
	// too. Own are the others, which the step inside needs.
	Options []string
	Own     []string
	// Groups are the parts of a job of unlike ones that the step is for; none: that of its
	// place in More, which are the steps behind a colon. All have one number and run together.
	Groups []int
	More   []Step
}

// Programs are the step and those behind its colons.
func (s Step) Programs() []Step { return append([]Step{s}, s.More...) }

// JobOptions are those of the job of a step that is one.
func (s Step) JobOptions() []string {
	all := slices.Clone(s.Options)
	for _, m := range s.More {
		all = append(append(all, separator), m.Options...)
	}
	return all
}

// stepKinds are the options of srun that sbatch does not have. Those without a
// refusal say how processors, memory or MPI are bound, which is not done here.
var stepKinds = []kind{
	{name: "label", short: 'l', takes: nothing},
	{name: "unbuffered", short: 'u', takes: nothing},
	{name: "kill-on-bad-exit", short: 'K', takes: maybe},
	{name: "overlap", takes: nothing},
	{name: "exact", takes: nothing},
	{name: "whole", takes: nothing},
	{name: "open-mode", takes: value},
	{name: "cpu-bind", takes: value},
	{name: "cpu_bind", takes: value}, // mpirun writes it so
	{name: "gpu-bind", takes: value},
	{name: "mem-bind", takes: value},
	{name: "mem_bind", takes: value},
	{name: "external-launcher", takes: nothing},
	{name: "distribution", short: 'm', takes: value},
	{name: "test-only", takes: nothing},
	{name: "mpi", takes: value},
	{name: "jobid", takes: value},
	{name: "threads", short: 'T', takes: value},
	{name: "wait", short: 'W', takes: value},
	{name: "no-kill", short: 'k', takes: nothing},
	{name: "resv-ports", takes: maybe},
	{name: "input", short: 'i', takes: value},
	{name: "pty", takes: maybe},
	{name: "immediate", short: 'I', takes: maybe},
	{name: "accel-bind", takes: value},
	{name: "bcast", takes: maybe, refuse: "programs are not copied to the nodes: call one that they can read"},
	{name: "compress", takes: maybe},
	{name: "disable-status", short: 'X', takes: nothing},
	{name: "epilog", takes: value, refuse: noProlog},
	{name: "interactive", takes: nothing},
	{name: "msg-timeout", takes: value},
	{name: "preserve-env", short: 'E', takes: nothing},
	{name: "prolog", takes: value, refuse: noProlog},
	{name: "relative", short: 'r', takes: value},
	{name: "slurmd-debug", takes: value},
	{name: "task-epilog", takes: value, refuse: noProlog},
	{name: "task-prolog", takes: value, refuse: noProlog},
	{name: "het-group", takes: value},
	{name: "pack-group", takes: value},
	{name: "multi-prog", takes: nothing},
	{name: "async", takes: nothing, refuse: "is not supported: end the line with &"},
	{name: "no-allocate", takes: nothing, refuse: "is not supported: a step has its job's devices"},
	{name: "bcast-exclude", takes: value},
	{name: "debugger-test", takes: nothing},
	{name: "ignore-signals", takes: value},
	{name: "quit-on-interrupt", takes: nothing},
	{name: "send-libs", takes: maybe},
	{name: "treewidth", takes: value},
	{name: "wait-for-children", takes: nothing},
	{name: "x11", takes: maybe},
}

const noProlog = "is not supported: let the program's own script do it"

// ParseStep reads the arguments of srun. The error is an Invalid
// *workload.Error.
func ParseStep(args []string) (Step, error) {
	var steps []Step
	for _, section := range splitSections(args) {
		s, err := parseStep(section)
		if err != nil {
			return s, err
		}
		steps = append(steps, s)
	}
	if len(steps) > maxParts {
		return Step{}, workload.Errorf(workload.Invalid, "srun: more than %d heterogeneous components", maxParts)
	}
	for i := len(steps) - 1; i >= 0; i-- {
		if len(steps[i].Argv) > 0 {
			continue
		}
		if i == len(steps)-1 {
			return steps[0], workload.Errorf(workload.Invalid, "srun: no program to run").Hint("srun [options] program [arguments]")
		}
		steps[i].Argv = steps[i+1].Argv // a part without a program runs that of the next
	}
	s := steps[0]
	s.Name, s.More = path.Base(s.Argv[0]), steps[1:]
	return s, nil
}

// ErrAsksMPI is what --mpi=list comes to: no step, but the question which kinds there are.
var ErrAsksMPI = errors.New("srun: --mpi=list: asks for the kinds of MPI")

// parseStep reads what stands between two colons; it may name no program.
func parseStep(args []string) (Step, error) {
	var s Step
	known := stepOptionKinds()
	for i := 0; ; i++ {
		if i >= len(args) {
			return s, nil
		}
		a := args[i]
		if a == "--" && i+1 < len(args) {
			s.Argv = args[i+1:]
			return s, nil
		}
		if len(a) < 2 || a[0] != '-' {
			s.Argv = args[i:]
			return s, nil
		}
		given, separate, err := stepOptions(known, a)
		if err != nil {
			return s, err
		}
		if last := &given[len(given)-1]; separate {
			if i++; i >= len(args) {
				return s, workload.Errorf(workload.Invalid, "srun: --%s: needs a value", last.kind.name)
			}
			last.value = args[i]
		}
		for _, o := range given {
			if err := s.take(o.kind, o.value); err != nil {
				return s, err
			}
		}
	}
}

// stepOptionKinds are the options of srun: its own, and those of a job that leave them their
// names and letters.
func stepOptionKinds() []kind {
	known := slices.Clone(stepKinds)
	for _, k := range kinds {
		if !k.line && !slices.ContainsFunc(stepKinds, func(o kind) bool { return o.name == k.name || o.short != 0 && o.short == k.short }) {
			known = append(known, k)
		}
	}
	return known
}

// stepOptions recognises one word, in which letters may stand in a row; separate says that
// the next word is the value of the last.
func stepOptions(known []kind, a string) (given []option, separate bool, err error) {
	unknown := workload.Errorf(workload.Invalid, "srun: %s: unknown option", a).Hint("remove the option if the step does not need it; docs/reference/slurm-options.md lists the options")
	if long, ok := strings.CutPrefix(a, "--"); ok {
		name, v, joined := strings.Cut(long, "=")
		var hits []kind
		for _, c := range known {
			if c.name == name {
				hits = []kind{c}
				break
			}
			if strings.HasPrefix(c.name, name) {
				hits = append(hits, c)
			}
		}
		if len(hits) != 1 {
			return nil, false, unknown
		}
		return []option{{kind: hits[0], value: v}}, hits[0].takes == value && !joined, nil
	}
	for rest := a[1:]; rest != ""; {
		i := slices.IndexFunc(known, func(c kind) bool { return c.short == rest[0] })
		if i < 0 {
			return nil, false, unknown
		}
		o := option{kind: known[i]}
		if rest = rest[1:]; o.kind.takes == value || o.kind.takes == maybe && strings.Trim(rest, "0123456789") == "" {
			o.value = rest
			return append(given, o), rest == "" && o.kind.takes == value, nil
		}
		given = append(given, o)
	}
	return given, false, nil
}

func (s *Step) take(k kind, v string) error {
	bad := func(err error) error { return workload.Errorf(workload.Invalid, "srun: --%s: %v", k.name, err) }
	var err error
	switch k.name {
	case "nodes":
		s.NodeCount, _, err = parseNodes(v)
	case "ntasks":
		s.Tasks, err = parsePositive(v)
	case "ntasks-per-node", "tasks-per-node":
		s.PerNode, err = parsePositive(v)
	case "gpus-per-task", "gpus-per-node", "gpus":
		var g gpus
		g, err = parseCount(v)
		s.wants(k.name, g.count)
	case "gres", "tres-per-task":
		var g gpus
		var others []string
		if g, others, err = parseGres(v); g.count > 0 || len(others) == 0 {
			s.wants(k.name, g.count)
		}
	case "cpus-per-task":
		s.CPUs, err = parsePositive(v)
	case "exclusive", "exact":
		s.Alone = true
	case "overlap":
		s.Overlap = true
	case "external-launcher":
		s.Launcher = true
	case "pty":
		s.PTY = true
	case "exclude":
		s.Exclude, err = Expand(v)
	case "distribution":
		s.Order, _, err = parseDistribution(v)
	case "time":
		s.Limit, err = parseTime(v)
	case "immediate":
		seconds := 1 // as Slurm's default
		if v != "" {
			seconds, err = parsePositive(v)
		}
		s.Patience = time.Duration(seconds) * time.Second
	case "verbose":
		s.Verbose++
	case "test-only":
		s.TestOnly = true
	case "relative":
		if s.From, err = strconv.Atoi(v); err != nil || s.From < 0 {
			err = fmt.Errorf("%q is not a place of a node, from 0", v)
		}
	case "gpu-bind", "tres-bind":
		gpus, named := strings.CutPrefix(v, "gres/gpu:")
		if k.name == "tres-bind" && !named {
			s.note(k, v, "only GPUs are bound")
			break
		}
		var note string
		if s.Bind, note, err = parseBind(gpus); note != "" {
			s.note(k, v, note)
		}
	case "kill-on-bad-exit":
		s.KillBad = v != "0"
	case "wait":
		var seconds int
		if seconds, err = strconv.Atoi(v); err != nil || seconds < 0 || seconds > maxCount {
			err = fmt.Errorf("%q is not a number of seconds", v)
		}
		s.Wait = time.Duration(seconds) * time.Second
	case "mpi":
		if v == "list" {
			return ErrAsksMPI
		}
		if s.MPI = v != "none"; strings.HasPrefix(v, "pmix") {
			s.note(k, v, "there is no PMIx; ranks are given PMI, as by --mpi=pmi2, which MPICH, Intel MPI and MVAPICH read. Start Open MPI with its own mpirun")
		}
	case "multi-prog":
		s.Several = true
	case "x11":
		s.note(k, v, "no display is passed on to the nodes; ssh -X does where they can be reached")
	case "het-group", "pack-group":
		s.Groups, err = parseGroups(v)
	case "open-mode":
		if s.Append = strings.HasPrefix(v, "a"); !s.Append && !strings.HasPrefix(v, "t") {
			err = fmt.Errorf("%q is not append or truncate", v)
		}
	case "nodelist":
		s.Nodes, err = Expand(v)
	case "label":
		s.Label = true
	case "quiet":
		s.Quiet = true
	case "chdir", "workdir":
		s.Dir = v
	case "output":
		s.Output = v
	case "error":
		s.Error = v
	case "export":
		s.Export = v
	case "input":
		if n, bad := strconv.Atoi(v); bad == nil && n >= 0 {
			s.Reader, s.Own = &n, append(s.Own, "--input="+v)
			break
		}
		s.Input = v
	case "jobid":
		part, parted := "", false
		if s.Job, part, parted = strings.Cut(v, "+"); parted { // as SLURM_JOB_ID_HET_GROUP_1 has it
			s.Own = append(s.Own, "--het-group="+part)
			s.Groups, err = parseGroups(part)
		}
	}
	if k.hint == noImage {
		s.Plain = append(s.Plain, "--"+k.name)
	}
	if containerOption(k.name) {
		s.Container = append(s.Container, ContainerOption{k.name, v})
	}
	if k.refuse != "" {
		return workload.Errorf(workload.Invalid, "srun: --%s: %s", k.name, k.refuse)
	}
	if err != nil {
		return bad(err)
	}
	if slices.Contains([]string{"input", "jobid", "pty", "test-only"}, k.name) {
		return nil
	}
	option := "--" + k.name
	if k.takes == value || k.takes == maybe && v != "" {
		option += "=" + v
	}
	// --wait of srun is another: seconds until the slower tasks are ended. What tasks write
	// goes where srun is told, and not to the job's own files.
	if !slices.Contains([]string{"wait", "output", "error", "open-mode"}, k.name) && slices.ContainsFunc(kinds, func(o kind) bool { return o.name == k.name && !o.line }) {
		s.Options = append(s.Options, option)
	} else {
		s.Own = append(s.Own, option)
	}
	return nil
}

// ReadPrograms puts programs in the place of the files of --multi-prog that name them.
func (s *Step) ReadPrograms(read func(string) ([]byte, error)) error {
	for i := range s.More {
		if err := s.More[i].ReadPrograms(read); err != nil {
			return err
		}
	}
	if !s.Several {
		return nil
	}
	text, err := read(s.Argv[0])
	if err != nil {
		return workload.Errorf(workload.Invalid, "srun: --multi-prog: %w", err)
	}
	script, err := Programs(s.Argv[0], string(text))
	s.Several, s.Argv = false, []string{"sh", "-c", script}
	s.Own = slices.DeleteFunc(s.Own, func(o string) bool { return o == "--multi-prog" })
	return err
}

// OnHosts puts each task on the node that a file has a line for, as by SLURM_HOSTFILE.
func (s *Step) OnHosts(text []byte, err error) error {
	if err == nil {
		err = s.take(kind{name: "nodelist", takes: value}, strings.Join(strings.Fields(string(text)), ","))
	}
	if err != nil {
		return workload.Errorf(workload.Invalid, "srun: SLURM_HOSTFILE: %w", err)
	}
	return s.take(kind{name: "distribution", takes: value}, "arbitrary")
}

func (s *Step) note(k kind, v, why string) {
	s.Notes = append(s.Notes, "--"+k.name+"="+v+": "+why)
}

// StepEnv are the variables that srun reads as options of a step. Of two for one option the
// later name counts.
var StepEnv = map[string]string{
	"SLURM_DISTRIBUTION": "distribution", "SLURM_EXACT": "exact", "SLURM_EXPORT_ENV": "export", "SLURM_EXTERNAL_LAUNCHER": "external-launcher", "SLURM_GPU_BIND": "gpu-bind",
	"SLURM_IMMEDIATE": "immediate", "SLURM_KILL_BAD_EXIT": "kill-on-bad-exit", "SLURM_LABELIO": "label", "SLURM_MPI_TYPE": "mpi", "SLURM_OPEN_MODE": "open-mode", "SLURM_OVERLAP": "overlap",
	"SLURM_STDERRMODE": "error", "SLURM_STDINMODE": "input", "SLURM_STDOUTMODE": "output", "SLURM_WAIT": "wait",
	"PYXIS_CONTAINER_ENV": "container-env", "PYXIS_CONTAINER_IMAGE": "container-image", "PYXIS_CONTAINER_MOUNT_HOME": "container-mount-home",
	"PYXIS_CONTAINER_MOUNTS": "container-mounts", "PYXIS_CONTAINER_NAME": "container-name", "PYXIS_CONTAINER_WORKDIR": "container-workdir",
	"SLURM_WORKING_DIR": "chdir", "SRUN_ERROR": "error", "SRUN_EXPORT_ENV": "export", "SRUN_INPUT": "input", "SRUN_OUTPUT": "output",
}

// wants notes GPUs that a step asks for by an option of its own.
func (s *Step) wants(option string, n int) {
	if s.NoGPUs = n == 0; s.NoGPUs {
		return
	}
	switch s.Alone = true; option {
	case "gres", "gpus-per-node":
		s.NodeGPUs = n
	case "gpus":
		s.AllGPUs = n
	default:
		s.GPUs = n
	}
}

// Inner are the arguments of an srun that runs the step in a job which is there.
func (s Step) Inner() []string {
	args := append(append(slices.Clone(s.Own), "--"), s.Argv...)
	for _, m := range s.More {
		args = append(args, separator)
		args = append(args, m.Own...)
		args = append(append(args, "--"), m.Argv...)
	}
	return args
}

// parseGroups reads the parts of a job that a step is for: 1 or 0,2-4.
func parseGroups(list string) ([]int, error) {
	var groups []int
	for part := range strings.SplitSeq(strings.TrimSuffix(strings.TrimPrefix(list, "["), "]"), ",") {
		r, why := parseSpan(part)
		if why != "" || r.to >= maxParts {
			return nil, fmt.Errorf("%q names no parts of a job: write 1 or 0,2-4", list)
		}
		for n := r.from; n <= r.to; n += r.step {
			groups = append(groups, int(n))
		}
	}
	slices.Sort(groups)
	return slices.Compact(groups), nil
}
