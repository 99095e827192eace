package slurmcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/sluice-project/sluice/agent/runner/batch"
	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/cmd/sluice/command"
	"github.com/sluice-project/sluice/cmd/sluice/jobcmd"
	"github.com/sluice-project/sluice/cmd/sluice/slurmtools"
	"github.com/sluice-project/sluice/proto/client"
	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/slurm"
)

// placeholderScript is the script of a placeholder job, which only keeps resources allocated for a command that is
// started from outside the job. The command keeps a named pipe open while it runs and writes its exit code there,
// and the job exits with that code. If no command opens the pipe within two minutes the job ends, except that a
// job of salloc waits until it is released.
const placeholderScript = `#!/bin/bash
cd "$SLURM_TMPDIR" && mkfifo -m 600 end place || exit 1
if [ -n "$SLUICE_PLACE_STAYS" ]; then
  trap 'exit 143' TERM
  read -r code <> place
  exit "${code:-1}"
fi
(sleep 120; : > place) &
trap 'echo 1<> end' TERM
exec 3< place
until read -r code <&3; do
  [ $? -gt 128 ] || exit 1
done
exit "$code"
`

// placeholderStaysVar names the environment variable that makes the placeholder job of salloc wait until it is
// released.
const placeholderStaysVar = "SLUICE_PLACE_STAYS"

// placeholderWrapper is a shell script that runs a command in a placeholder job. It passes the command's exit code
// to the job, which then ends, and sends the command SIGTERM if the job is stopped first.
const placeholderWrapper = `until [ -p "$SLURM_TMPDIR/place" ]; do sleep 0.05; done
exec 9> "$SLURM_TMPDIR/place"
(read -r _ < "$SLURM_TMPDIR/end"; kill -TERM 0) 9>&- < /dev/null > /dev/null 2>&1 &
trap : TERM
"$@" 9>&-
code=$?
echo $code >&9
exit $code`

// callerDirectoryScript is a shell script that runs a command in the directory $0, or warns like Slurm if it is
// missing.
const callerDirectoryScript = `cd "$0" 2> /dev/null || echo "srun: warning: couldn't chdir to $0: No such file or directory: going to $PWD instead" >&2; exec "$@"`

// runStepInJob runs a step of srun in a running job, from outside that job.
func runStepInJob(ctx context.Context, a *command.App, s slurm.Step) error {
	id, err := slurmtools.ResolveJob(ctx, jobcmd.SlurmWorld(a), s.Job)
	if err != nil {
		return err
	}
	// Image tags are resolved to digests on this machine, because it has the caller's registry credentials.
	for i, o := range s.Options {
		if image, ok := strings.CutPrefix(o, "--container-image="); ok {
			box, _, err := slurm.Container{}.With([]slurm.ContainerOption{{Name: "container-image", Value: image}}, "/")
			if err != nil {
				return err
			}
			if image, err = jobcmd.PinContainer(ctx, a, box.Image); err != nil {
				return err
			}
			s.Options[i] = "--container-image=" + image
		}
	}
	return runRemoteStep(ctx, a, id, s, nil)
}

// runRemoteStep runs a step by calling srun inside a running job, on its first node or on the node named for a terminal.
// If wrapper is not nil, it is put in front of srun's command line.
func runRemoteStep(ctx context.Context, a *command.App, id string, s slurm.Step, wrapper []string) error {
	c := &sluicev1.JobCommand{Id: id, Argv: slices.Concat(wrapper, innerSrunArgv(a, s)), Env: []string{remoteCallerVar + "=" + slurmtools.Umask()}}
	if wrapper == nil && s.Job == a.Env("SLURM_JOB_ID") {
		c.Env = append(c.Env, batch.AllocationVar+"=1")
	}
	if s.PTY && len(s.Nodes) > 0 {
		c.Node = s.Nodes[0]
	}
	in := a.In
	defer func() { a.In = in }()
	if (!s.PTY && a.InTTY) || s.Input == "none" {
		a.In, a.InTTY = strings.NewReader(""), false
	} else if file := s.Input; file != "" && file != "all" {
		f, err := os.Open(file)
		if err != nil {
			return workload.Errorf(workload.Invalid, "srun: --input: %w", err).Hint("give a file name, none or all")
		}
		defer f.Close()
		a.In, a.InTTY = f, false
	}
	code, err := jobcmd.Exec(ctx, a, c, s.PTY)
	if err == nil && code != 0 {
		return &cli.Exit{Code: code}
	}
	return err
}

// innerSrunArgv builds the srun command line that runs a step inside the job.
func innerSrunArgv(a *command.App, s slurm.Step) []string {
	here, err := os.Getwd()
	if err != nil {
		here = "/"
	}
	argv := []string{"sh", "-c", callerDirectoryScript, here, "srun"}
	if s.PTY {
		argv = append(argv, "--pty")
	}
	s.Own = slices.Concat(dropAllocationOptions(s.Options), s.Own)
	s.More = slices.Clone(s.More)
	for i, m := range s.More {
		s.More[i].Own = slices.Concat(dropAllocationOptions(m.Options), m.Own)
	}
	return append(argv, s.Inner()...)
}

func dropAllocationOptions(options []string) []string {
	return slices.DeleteFunc(slices.Clone(options), func(option string) bool {
		name, _, _ := strings.Cut(option, "=")
		return slices.Contains(allocationOptions, name)
	})
}

// allocationOptions are the options of srun that describe a new job, and so do not apply to a step in an existing
// one.
var allocationOptions = []string{"--partition", "--account", "--qos", "--job-name", "--dependency", "--begin", "--hold", "--constraint", "--mail-type", "--mail-user", "--comment", "--reservation"}

// remoteCallerVar names the environment variable that is set for an srun inside a job if the user called srun from
// outside. Its value is the user's umask.
const remoteCallerVar = "SLUICE_VISIT"

// interactiveStepID is the step id that Slurm gives an interactive shell.
const interactiveStepID = "4294967290"

// execStep replaces this process by the program of a step with one task. The program thus gets the
// terminal, or standard input as a stream. It returns only on failure.
func execStep(a *command.App, s slurm.Step, container slurm.Container) error {
	env := map[string]string{}
	for _, kv := range batch.InContainer(filterExportedEnv(os.Environ(), s.Export), container) {
		name, v, _ := strings.Cut(kv, "=")
		env[name] = v
	}
	delete(env, remoteCallerVar)
	node := env["SLURMD_NODENAME"]
	maps.Copy(env, map[string]string{"SLURM_PROCID": "0", "SLURM_LOCALID": "0", "SLURM_GTIDS": "0", "SLURM_NODEID": "0", "SLURM_STEP_ID": interactiveStepID, "SLURM_STEPID": interactiveStepID,
		"SLURM_STEP_NUM_TASKS": "1", "SLURM_NTASKS": "1", "SLURM_NPROCS": "1", "SLURM_STEP_NODELIST": node, "SLURM_STEP_NUM_NODES": "1", "SLURM_NNODES": "1",
		"SLURM_STEP_TASKS_PER_NODE": "1", "SLURM_TASKS_PER_NODE": "1"})
	if s.Dir != "" {
		if err := os.Chdir(s.Dir); err != nil {
			return workload.Errorf(workload.Invalid, "srun: --chdir: %w", err)
		}
	}
	if self, err := os.Executable(); err == nil {
		s.Argv = batch.Within(self, env, s.Argv)
	}
	path, err := exec.LookPath(s.Argv[0])
	if err != nil && !errors.Is(err, exec.ErrDot) {
		message, _ := batch.NotStarted(s.Argv[0], err)
		fmt.Fprintln(a.Err, message)
		return &cli.Exit{Code: 127}
	}
	if mask, err := strconv.ParseUint(callerUmask(a), 8, 9); err == nil {
		syscall.Umask(int(mask))
	}
	var environ []string
	for name, v := range env { // The order of variables does not matter.
		environ = append(environ, name+"="+v)
	}
	return workload.Errorf(workload.Invalid, "srun: %s: %w", s.Argv[0], syscall.Exec(path, s.Argv, environ))
}

// canExecDirectly reports whether a step is one task on this node that needs nothing from srun
// while it runs. That holds for a step with a terminal, and for one requested from outside.
func canExecDirectly(a *command.App, s slurm.Step) bool {
	if len(s.More)+len(s.Groups) > 0 {
		return s.PTY && a.InTTY
	}
	if s.PTY || a.Env(remoteCallerVar) == "" {
		return s.PTY && a.InTTY
	}
	if s.NoGPUs || (a.Env(batch.AllocationVar) != "" && a.Env("SLURM_GPUS_PER_TASK") != "" && !s.Overlap) { // The job's supervising process must assign the step's GPUs.
		return false
	}
	tasks := cmp.Or(s.Tasks, s.PerNode)
	if tasks == 0 && s.NodeCount <= 1 && a.Env("SLURM_JOB_NUM_NODES") == "1" && (a.Env("SLURM_NTASKS") == "" || a.Env("SLURM_NTASKS") == "1") {
		tasks = 1
	}
	return tasks == 1 && s.NodeCount <= 1 && s.Output == "" && s.Error == "" && !s.Label && !s.MPI && s.From == 0 && s.GPUs+s.NodeGPUs+s.AllGPUs == 0 &&
		(len(s.Nodes) == 0 || slices.Equal(s.Nodes, []string{a.Env("SLURMD_NODENAME")}))
}

// runInPlaceholderJob implements an srun outside a job that needs a terminal or streamed input. It submits
// a placeholder job and runs a step in it.
func runInPlaceholderJob(ctx context.Context, a *command.App, s slurm.Step) error {
	c, err := a.Connect()
	if err != nil {
		return err
	}
	id, err := submitPlaceholder(ctx, a, slurm.Srun, s.Name, s.JobOptions())
	if err != nil {
		return err
	}
	if !s.Quiet {
		fmt.Fprintf(a.Err, "srun: job %s queued and waiting for resources\n", id)
	}
	defer ForwardSignals(ctx, a, c, id)()
	cancelPlaceholder := func() { cancelJob(ctx, a, c, id) }
	j, err := awaitRunning(ctx, c, id, s.Patience, cli.NewToolWaitReporter(a.Err, "srun", s.Quiet))
	if err != nil {
		cancelPlaceholder()
		return err
	}
	if !s.Quiet {
		fmt.Fprintf(a.Err, "srun: job %s has been allocated resources\n", j.GetId())
	}
	// The step gets all resources of the job.
	isJobResourceOption := func(o string) bool {
		name, _, _ := strings.Cut(o, "=")
		return slices.Contains([]string{"--gpus", "--gres", "--gpus-per-node", "--exclusive", "--nodelist", "--time"}, name) || strings.HasPrefix(name, "--container-")
	}
	s.Options, s.More = slices.DeleteFunc(slices.Clone(s.Options), isJobResourceOption), slices.Clone(s.More)
	for i, m := range s.More {
		s.More[i].Options = slices.DeleteFunc(slices.Clone(m.Options), isJobResourceOption)
	}
	err = runRemoteStep(ctx, a, id, s, []string{"bash", "-c", placeholderWrapper, "srun"})
	if coded, ok := errors.AsType[*cli.Exit](err); (err != nil && (!ok || coded.Err != nil)) || ctx.Err() != nil {
		cancelPlaceholder()
	}
	return err
}

// submitPlaceholder submits a job that holds an allocation for a command of srun, or until salloc
// releases it.
func submitPlaceholder(ctx context.Context, a *command.App, tool, name string, options []string) (string, error) {
	in, err := jobcmd.SlurmInput(a, name, []byte(placeholderScript), options, nil)
	if err != nil {
		return "", err
	}
	in.Tool = tool
	j, err := slurm.Compile(in)
	if err != nil {
		return "", err
	}
	if j.Array != nil {
		return "", workload.Errorf(workload.Invalid, "%s: --array: is supported only by sbatch", name)
	}
	j.Spec.Run.Env[slurm.VarOutput] = os.DevNull // The step's output is streamed to the caller instead of a file.
	j.Spec.Run.Env[slurm.VarOutside] = "1"
	if tool == slurm.Salloc {
		j.Spec.Run.Env[placeholderStaysVar] = "1"
	}
	ids, err := jobcmd.SubmitSlurm(ctx, a, j)
	if err != nil {
		return "", err
	}
	return ids[0], nil
}

// minImmediateWait is the shortest wait of --immediate, because mining devices need a moment to
// become free.
const minImmediateWait = 5 * time.Second

// awaitRunning waits until a job runs, but no longer than the timeout if one is given.
func awaitRunning(ctx context.Context, c *client.Client, id string, timeout time.Duration, waits *cli.WaitReporter) (*sluicev1.Job, error) {
	waiting, cancel := ctx, func() {}
	if timeout > 0 {
		waiting, cancel = context.WithTimeout(ctx, max(timeout, minImmediateWait))
	}
	defer cancel()
	job, err := cli.Await(waiting, c, id, startedOrGone, waits)
	switch {
	case job == nil && waiting.Err() != nil && ctx.Err() == nil:
		return nil, workload.Errorf(workload.Conflict, "Unable to allocate resources: Requested nodes are busy").Hint("without --immediate the job waits for them")
	case job == nil:
		return nil, err
	case cli.JobGone(job):
		return nil, workload.Errorf(workload.Conflict, "job %s ended before it started: %s", id, job.GetPhase()).Hint("sluice explain job %s", id)
	}
	return job, nil
}

func startedOrGone(j *sluicev1.Job) bool { return cli.JobStarted(j) || cli.JobGone(j) }

// inAllocation reports whether the caller runs under salloc, so that the steps of srun belong to
// that job.
func inAllocation(a *command.App) bool {
	return a.Env(AllocationVar) != "" && a.Env("SLURM_JOB_ID") != ""
}

// hasStreamedInput reports whether standard input is a pipe or file with data, which must be
// passed on as it arrives. The bytes that it reads are put back in front of the rest.
func hasStreamedInput(a *command.App, file string) (bool, error) {
	switch file {
	case "none", "/dev/null":
		return false, nil
	case "", "all":
	default:
		return true, nil
	}
	info, err := os.Stdin.Stat()
	if err != nil || info.Mode()&os.ModeCharDevice != 0 || a.In != io.Reader(os.Stdin) {
		return false, nil
	}
	if !waitReadable(os.Stdin, firstInputTimeout) {
		fmt.Fprintf(a.Err, "srun: warning: standard input is open and gave nothing for %d s: the program gets none (srun ... < /dev/null says so at once)\n", int(firstInputTimeout.Seconds()))
		return false, nil
	}
	first := make([]byte, 1)
	if n, err := os.Stdin.Read(first); n == 0 {
		return false, ignoreEOF(err)
	}
	a.In = io.MultiReader(strings.NewReader(string(first)), os.Stdin)
	return true, nil
}

func ignoreEOF(err error) error {
	if errors.Is(err, io.EOF) {
		return nil
	}
	return err
}
