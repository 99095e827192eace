package slurmcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/sluice-project/sluice/agent/runner/batch"
	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/cmd/sluice/command"
	"github.com/sluice-project/sluice/cmd/sluice/slurmtools"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/cuda"
	"github.com/sluice-project/sluice/workload/slurm"
)

// srun runs a step in the current job's allocation when it is called inside a job. Outside it runs
// the step in the named job, or submits a job for that one step, and ends with the step's exit
// code.
func srun(ctx context.Context, a *command.App, args []string) error {
	inside := batch.Inside(a.Env)
	s, err := slurm.ParseStep(append(stepOptionsFromEnv(a), args...))
	if errors.Is(err, slurm.ErrAsksMPI) {
		fmt.Fprint(a.Err, "MPI plugin types are...\n\tnone\n\tpmi2\n")
		return nil
	}
	if err != nil {
		return err
	}
	if err := s.ReadPrograms(os.ReadFile); err != nil { // The list of programs is read here, because the nodes may not see its file.
		return err
	}
	if file := a.Env("SLURM_HOSTFILE"); file != "" && len(s.Nodes) == 0 {
		if err := s.OnHosts(os.ReadFile(file)); err != nil {
			return err
		}
	}
	if s.Job != "" && (!inside || (s.Job != a.Env("SLURM_JOB_ID") && s.Job != a.Env("SLURM_ARRAY_JOB_ID")+"_"+a.Env("SLURM_ARRAY_TASK_ID"))) {
		return runStepInJob(ctx, a, s)
	}
	if !inside {
		return srunOutsideJob(ctx, a, s)
	}
	for i, one := range s.Programs() {
		if len(one.Plain) > 0 {
			fmt.Fprintf(a.Err, "srun: warning: %s: no container is started, the program runs on the node itself\n", strings.Join(one.Plain, ", "))
		}
		for _, note := range one.Notes {
			fmt.Fprintf(a.Err, "srun: warning: %s\n", note)
		}
		if err := resolveRelativeNodes(a, &one, i); err != nil {
			return err
		}
		if i == 0 {
			s = one
			continue
		}
		if err := rejectStepWideOptions(one); err != nil {
			return err
		}
		s.More[i-1] = one
	}
	if s.PTY && (len(s.More) > 0 || (len(s.Groups) > 0 && !slices.Equal(s.Groups, []int{0}))) {
		return workload.Errorf(workload.Invalid, "srun: --pty: is supported only for a single program in the job's first component").Hint("open a terminal on another node with sluice job exec --node NODE JOB")
	}
	here, err := os.Getwd()
	if err != nil {
		return err
	}
	box, err := resolveStepContainer(ctx, a, s, here)
	if err != nil {
		return err
	}
	if box.Image != "" && s.MPI {
		fmt.Fprintln(a.Err, "srun: warning: --mpi: ranks in a container are given no PMI; its own mpirun starts them")
		s.MPI = false
	}
	if canExecDirectly(a, s) {
		return execStep(a, s, box)
	}
	l := batch.NewLaunch(s, a.Env)
	if l.Input, l.Rest, err = readStepInput(s.Input); err != nil {
		return err
	}
	l.Open, l.Umask = l.Rest != nil, callerUmask(a)
	if a.Env(remoteCallerVar) == "" {
		l.Ulimits = batch.CallersUlimits()
	}
	files := make([]*stepOutputFiles, 1+len(s.More))
	for i, one := range s.Programs() {
		if i > 0 { // As in Slurm, a program inherits --export, --chdir, --output and --error from the previous one.
			before := files[i-1].step
			one.Export, one.Dir, one.Output, one.Error = cmp.Or(one.Export, before.Export), cmp.Or(one.Dir, before.Dir), cmp.Or(one.Output, before.Output), cmp.Or(one.Error, before.Error)
		}
		files[i] = newStepOutputFiles(a, one, here)
		files[i].open = files[0].open // Two programs may write to one file.
		defer files[i].close()
	}
	l.Of(func(one *batch.Launch) {
		step := files[one.Section].step
		one.Env = batch.InContainer(filterExportedEnv(os.Environ(), step.Export), box)
		if one.Dir = cmp.Or(step.Dir, here); !filepath.IsAbs(one.Dir) {
			one.Dir = filepath.Join(here, one.Dir)
		}
		one.Input, one.Open, one.Umask, one.Ulimits = l.Input, l.Open, l.Umask, l.Ulimits
	})
	to := func(from batch.Source) io.Writer { return files[from.Section].writerFor(from) }
	kill := make(chan os.Signal, 8)
	signal.Notify(kill, syscall.SIGINT, syscall.SIGTERM, syscall.SIGUSR1, syscall.SIGUSR2, syscall.SIGHUP)
	defer signal.Stop(kill)
	code, err := batch.Step(a.Env, l, s.Label, to, a.Err, kill)
	if err != nil {
		return workload.Errorf(workload.Unavailable, "srun: %w", err)
	}
	if code != 0 {
		return &cli.Exit{Code: code}
	}
	return nil
}

// callerUmask returns the umask of srun's caller, who may be outside the job.
func callerUmask(a *command.App) string {
	if mask := a.Env(remoteCallerVar); mask != "1" && mask != "" { // An older srun sets the variable to "1" instead of a umask.
		return mask
	}
	return slurmtools.Umask()
}

// stepOptionsFromEnv returns the options that a step takes from the environment.
func stepOptionsFromEnv(a *command.App) (args []string) {
	for _, name := range slices.Sorted(maps.Keys(slurm.StepEnv)) {
		if v := a.Env(name); v != "" {
			args = append(args, "--"+slurm.StepEnv[name]+"="+v)
		}
	}
	return args
}

// filterExportedEnv filters env by srun's --export option. The default, ALL, keeps everything. NONE keeps only the variables
// of Slurm and Sluice and a few basic ones, such as PATH.
func filterExportedEnv(env []string, export string) []string {
	if export == "" {
		return env
	}
	var out, more []string
	all, named := false, map[string]bool{}
	for _, item := range slurm.Exports(export) {
		switch {
		case item == "ALL":
			all = true
		case strings.Contains(item, "="):
			more = append(more, item)
		default:
			named[item] = true
		}
	}
	for _, kv := range env {
		name, _, _ := strings.Cut(kv, "=")
		if all || named[name] || strings.HasPrefix(name, "SLURM") || strings.HasPrefix(name, "SLUICE_") || strings.HasPrefix(name, "MASTER_") ||
			name == "PATH" || name == "HOME" || name == cuda.VarOrder {
			out = append(out, kv)
		}
	}
	return append(out, more...)
}

// rejectStepWideOptions returns an error if a later program in `srun A : B` has an option that applies to the whole step.
func rejectStepWideOptions(s slurm.Step) error {
	for option, given := range map[string]bool{"input": s.Input != "", "container-image": len(s.Container) > 0, "pty": s.PTY, "jobid": s.Job != ""} { // Usually at most one is given.
		if given {
			return workload.Errorf(workload.Invalid, "srun: --%s: applies to the whole step: put it before the first colon", option)
		}
	}
	return nil
}

// resolveRelativeNodes turns srun's --relative, an offset into the job's node list, into node names. In a heterogeneous job
// it uses the nodes of the given part, unless the step names another part.
func resolveRelativeNodes(a *command.App, s *slurm.Step, part int) error {
	if s.From > 0 {
		if len(s.Groups) > 0 {
			part = s.Groups[0]
		}
		nodes, err := slurm.Expand(cmp.Or(a.Env("SLURM_JOB_NODELIST"+slurm.PartInfix+strconv.Itoa(part)), a.Env("SLURM_JOB_NODELIST")))
		n := max(s.NodeCount, 1)
		if err != nil || s.From+n > len(nodes) {
			return workload.Errorf(workload.Invalid, "srun: --relative: the job has %d nodes, too few to use %d after skipping %d", len(nodes), n, s.From)
		}
		s.Nodes = nodes[s.From : s.From+n]
	}
	return nil
}

// readStepInput returns what every task of a step reads, which is a file or srun's own input. Data
// that has not arrived yet comes from rest while the step runs.
func readStepInput(file string) (data []byte, rest io.Reader, err error) {
	in := os.Stdin
	switch file {
	case "none", "/dev/null":
		return nil, nil, nil
	case "", "all":
		info, err := in.Stat()
		if err != nil || info.Mode()&os.ModeCharDevice != 0 {
			return nil, nil, nil
		}
	default:
		if in, err = os.Open(file); err != nil {
			return nil, nil, workload.Errorf(workload.Invalid, "srun: --input: %w", err).Hint("give a file name, none or all")
		}
		defer in.Close() // A file is always read to its end.
	}
	return readAvailable(in)
}

// readAvailable reads what is available from in without waiting for its writer. rest is nil if the input has ended.
func readAvailable(in *os.File) (data []byte, rest io.Reader, err error) {
	buf := make([]byte, 64<<10)
	for waitReadable(in, initialInputWait) {
		n, err := in.Read(buf)
		data = append(data, buf[:n]...)
		switch {
		case errors.Is(err, io.EOF):
			return data, nil, nil
		case err == nil && len(data) > batch.MaxInput:
			err = fmt.Errorf("is longer than %d MiB", batch.MaxInput>>20)
		}
		if err != nil {
			return nil, nil, workload.Errorf(workload.Invalid, "srun: standard input %w", err).Hint("have the program read the input from a file")
		}
	}
	return data, in, nil
}

// initialInputWait is how long a pipe's writer may pause before the step starts with the input
// read so far.
const initialInputWait = 20 * time.Millisecond

// stepOutputFiles holds the files of --output and --error, one for each name that their patterns expand
// to.
type stepOutputFiles struct {
	a     *command.App
	step  slurm.Step
	dir   string
	names slurm.Names
	open  map[string]io.Writer
	files []*os.File
}

func newStepOutputFiles(a *command.App, s slurm.Step, dir string) *stepOutputFiles {
	s.Append = s.Append || strings.HasPrefix(a.Env("SLURM_OPEN_MODE"), "a")
	return &stepOutputFiles{a: a, step: s, dir: dir, open: map[string]io.Writer{}, names: slurm.Names{Job: a.Env("SLURM_JOB_ID"), Name: a.Env("SLURM_JOB_NAME"),
		User: a.Env("SLURM_JOB_USER"), ArrayJob: a.Env("SLURM_ARRAY_JOB_ID"), ArrayTask: a.Env("SLURM_ARRAY_TASK_ID")}}
}

// writerFor returns the destination of a task's output. A file that cannot be written is reported
// once and replaced by srun's own output, so that no work is lost because of a log.
func (f *stepOutputFiles) writerFor(from batch.Source) io.Writer {
	own, pattern := cli.Unguarded(f.a.Out), f.step.Output // The step is the caller's own program.
	if from.Stream == 2 {
		own, pattern = cli.Unguarded(f.a.Err), cmp.Or(f.step.Error, f.step.Output)
	}
	switch task, err := strconv.Atoi(pattern); {
	case pattern == "", strings.EqualFold(pattern, "all"), err == nil && task == from.Task:
		return own
	case err == nil, strings.EqualFold(pattern, "none"): // A number names the only task whose output is shown.
		return io.Discard
	}
	n := f.names
	n.Node, n.NodeRank, n.Task, n.Step = from.Node, strconv.Itoa(from.NodeID), strconv.Itoa(from.Task), strconv.Itoa(from.Step)
	name := n.File(pattern, f.dir)
	if w, ok := f.open[name]; ok {
		return w
	}
	file, err := batch.OpenOutput(name, f.step.Append)
	if err != nil {
		fmt.Fprintf(f.a.Err, "srun: error: %v\n", err)
		f.open[name] = own
		return own
	}
	f.files = append(f.files, file)
	f.open[name] = file
	return file
}

func (f *stepOutputFiles) close() {
	for _, file := range f.files {
		file.Close()
	}
}
