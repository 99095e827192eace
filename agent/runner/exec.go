package runner

import (
	"errors"
	"os"

	"golang.org/x/sys/unix"

	"github.com/sluice-project/sluice/agent/runner/shim"
	"github.com/sluice-project/sluice/workload"
)

// Exec runs a command inside a live workload. In a batch job the command gets the script's environment,
// which the keeper's program works out. Sluice's own commands get the keeper's.
func (r *Runner) Exec(id string, c shim.Command, own bool, in, out, errOut *os.File) (*shim.ExecSession, error) {
	var spec shim.Spec
	if err := shim.ReadJSON(r.Dir(id), shim.SpecFile, &spec); err != nil {
		return nil, workload.Errorf(workload.NotFound, "run %s is not on this node", id)
	}
	_, forwards := shim.ParseForward(c.Argv)
	if argv := scriptCommand(spec, "enter"); argv != nil && !own && !forwards {
		c.Argv = append(append(argv, "--"), c.Argv...)
	}
	if c.Terminal && spec.Switch {
		in.Chown(int(spec.UID), int(spec.GID)) // Programs also open the terminal by name.
	}
	client, err := shim.Dial(r.Dir(id))
	if err != nil {
		return nil, workload.Errorf(workload.Conflict, "the job has ended on this node, or is ending")
	}
	v, err := client.Exec(c, in, out, errOut)
	if err != nil {
		client.Close()
		return nil, execError(err)
	}
	return v, nil
}

// execError gives a shim's refusal the error kind that says whose fault it is.
func execError(err error) error {
	refusal, ok := errors.AsType[*shim.ReplyError](err)
	if !ok {
		return workload.Errorf(workload.Invalid, "%s", err)
	}
	if refusal.UnknownOp {
		return workload.Errorf(workload.Conflict, "the job was started by an agent that is too old to run commands in it").Hint("restart the job to enable this: sluice job requeue JOB")
	}
	return workload.Errorf(workload.Invalid, "%s", refusal.Text)
}

// RunsScript reports whether a command is the keeper of a batch script.
func RunsScript(argv []string) bool {
	return len(argv) > 2 && argv[1] == "slurm" && argv[2] == "batch"
}

// scriptCommand returns the command that calls a batch script's keeper program with another verb, or nil
// if the run has no keeper.
func scriptCommand(spec shim.Spec, verb string) []string {
	if !RunsScript(spec.Argv) {
		return nil
	}
	return []string{spec.Argv[0], "slurm", verb}
}

// Signalled is the outcome of a signal.
type Signalled struct {
	Reached int
	// Ask is set if the run is a batch script. Its keeper knows the steps, and this command, run inside
	// the job, passes the signal to it.
	Ask []string
}

// Signal sends a signal to the processes of a live workload, or says whom to ask. With
// step it is for one step of a script alone.
func (r *Runner) Signal(id string, sig unix.Signal, step bool) (Signalled, error) {
	var spec shim.Spec
	if err := shim.ReadJSON(r.Dir(id), shim.SpecFile, &spec); err != nil {
		return Signalled{}, workload.Errorf(workload.NotFound, "run %s is not on this node", id)
	}
	if argv := scriptCommand(spec, "signal"); argv != nil {
		return Signalled{Ask: argv}, nil
	}
	if step {
		return Signalled{}, workload.Errorf(workload.Conflict, "the job has no steps: none of its scripts calls srun")
	}
	state, err := r.ask(id, shim.Request{Op: "signal", Signal: int(sig)})
	if err != nil {
		return Signalled{}, execError(errors.Unwrap(err))
	}
	return Signalled{Reached: state.Reached}, nil
}
