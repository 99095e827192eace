package jobcmd

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/spf13/cobra"

	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/cmd/sluice/command"
	"github.com/sluice-project/sluice/cmd/sluice/output"
	"github.com/sluice-project/sluice/proto/client"
	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/code"
	"github.com/sluice-project/sluice/workload/display"
	"github.com/sluice-project/sluice/workload/training"
)

type runOptions struct {
	gpus, perNode                                        int
	name, tenant, bid, time, grace, image, checkpointDir string
	env, secrets                                         []string
	detach, dryRun, print                                bool
}

// RunCommand returns the command `sluice run`.
func RunCommand(a *command.App) *cobra.Command {
	var o runOptions
	cmd := &cobra.Command{
		Use:   "run [flags] -- COMMAND [ARGUMENT...]",
		Short: "Run a command from this folder as a job, and follow its log",
		Long: "Take a snapshot of this folder, run the command in it as a job, and follow its log.\n" +
			"Every attempt runs that snapshot. It leaves out what .gitignore lists, and holds at\n" +
			fmt.Sprintf("most %s in %d files. Without --image, the job gets your PATH.\n\n", display.Bytes(code.MaxBytes), code.MaxFiles) +
			"The command exits with the job's exit code. After Ctrl-C the job goes on.",
		Example: "  sluice run --gpus 8 -- torchrun train.py",
		Args: func(cmd *cobra.Command, args []string) error {
			return command.Arguments("COMMAND")(cmd, args[:min(len(args), 1)])
		},
		RunE: func(cmd *cobra.Command, args []string) error { return runFolder(cmd.Context(), a, args, o) },
	}
	flags := cmd.Flags()
	flags.SetInterspersed(false)
	flags.IntVar(&o.gpus, "gpus", 1, "number of GPUs")
	flags.IntVar(&o.perNode, "per-node", 0, "exact number of GPUs on each node; 0 = any spread")
	flags.StringVar(&o.name, "name", "", "the job's name; default: the folder's")
	flags.StringVar(&o.tenant, "tenant", "", "the tenant that owns the job")
	flags.StringVar(&o.bid, "bid", "", `price of a GPU-hour, such as "2 USD/GPU-h"; default: the tenant's`)
	flags.StringVar(&o.time, "time", "", "limit on the total run time, such as 8h")
	flags.StringVar(&o.grace, "grace", "", "time to save before a stop, such as 2m")
	flags.StringVar(&o.checkpointDir, "checkpoint-dir", training.DefaultCheckpointDir, "directory for checkpoints; a relative one lies on each node")
	flags.StringVar(&o.image, "image", "", "container image to run in")
	flags.StringArrayVarP(&o.env, "env", "e", nil, "variable as NAME=VALUE, or NAME for its value here")
	flags.StringArrayVar(&o.secrets, "secret", nil, "secret to pass as a variable; see sluice secret set")
	flags.BoolVarP(&o.detach, "detach", "d", false, "print the job's id and return")
	flags.BoolVar(&o.dryRun, "dry-run", false, "list the snapshot's files, and send nothing")
	flags.BoolVar(&o.print, "print", false, "store the snapshot and print the job's document, to edit and submit")
	cmd.MarkFlagsMutuallyExclusive("detach", "dry-run", "print")
	return cmd
}

func runFolder(ctx context.Context, a *command.App, argv []string, o runOptions) error {
	dir, err := os.Getwd()
	if err != nil {
		return err
	}
	if o.image != "" && !strings.Contains(o.image, "@") {
		if o.image, err = PinImage(ctx, a, o.image); err != nil {
			return err
		}
	}
	spec, err := o.spec(a.Env, filepath.Base(dir), argv)
	if err != nil {
		return err
	}
	files, err := listCode(ctx, dir)
	if err != nil {
		return err
	}
	fmt.Fprintf(a.Err, "snapshot of %s: %s, %.1f MiB\n", cli.Clean(dir), display.Count(int64(len(files)), "file"), float64(sizeOf(files))/(1<<20))
	if o.dryRun {
		for _, f := range files {
			fmt.Fprintln(a.Out, cli.Clean(f.Name))
		}
		return nil
	}
	var archive bytes.Buffer
	if err := code.Pack(&archive, dir, files); err != nil {
		return err
	}
	c, err := a.Connect()
	if err != nil {
		return err
	}
	if spec.Run.Code, err = c.UploadCode(ctx, archive.Bytes()); err != nil {
		return err
	}
	if o.print {
		_, err := io.WriteString(a.Out, config.RenderJob(spec))
		return err
	}
	job, err := c.SubmitJob(ctx, cli.WithCurrentJob(a.Env, &sluicev1.SubmitJobRequest{Document: config.RenderJob(spec), File: runDocument}))
	if err != nil {
		return blameFlag(err)
	}
	for _, text := range job.GetWarnings() {
		fmt.Fprintf(a.Err, "warning: %s\n", cli.Clean(text))
	}
	if o.detach {
		fmt.Fprintln(a.Out, job.GetId())
		return nil
	}
	fmt.Fprintf(a.Err, "job %s submitted\n", job.GetId())
	return followJob(ctx, a, c, job.GetId())
}

// followJob shows why a job waits, then the logs of all its attempts, and returns its exit code.
func followJob(ctx context.Context, a *command.App, c *client.Client, id string) error {
	if err := followPlacement(ctx, a, c, id, false); err != nil {
		return err
	}
	var out io.Writer = a.Out
	if a.OutTTY {
		out = &output.SafeWriter{W: a.Out}
	}
	job, err := c.Follow(ctx, id, out)
	if errors.Is(ctx.Err(), context.Canceled) {
		fmt.Fprintf(a.Err, "job %s goes on; sluice job logs -f %[1]s, sluice job cancel %[1]s\n", id)
	}
	if err != nil {
		return err
	}
	fmt.Fprintf(a.Err, "job %s %s, exit code %d; sluice job show %[1]s\n", id, job.GetPhase(), job.GetExitCode())
	if exit := cli.JobExitCode(job); exit != 0 {
		fmt.Fprintln(a.Err, cli.Clean(output.DescribeReason(job.GetReason())))
		return &cli.Exit{Code: exit}
	}
	return nil
}

// spec builds the job through its document, so that flags take the same units and checks as keys.
func (o runOptions) spec(getenv func(string) string, folder string, argv []string) (workload.Spec, error) {
	env := map[string]string{"PYTHONUNBUFFERED": "1"} // Python would otherwise hold back the log.
	if path := getenv("PATH"); o.image == "" && path != "" {
		env["PATH"] = path
	}
	for _, variable := range o.env {
		name, value, given := strings.Cut(variable, "=")
		if !given {
			value = getenv(name)
		}
		if !given && value == "" {
			return workload.Spec{}, cli.Usagef("sluice run: --env %s: this variable is not set here", name).Hint("write --env %s=VALUE", name)
		}
		env[name] = value
	}
	document, err := json.MarshalIndent(present(map[string]any{
		"kind":       "Job",
		"name":       cmp.Or(o.name, jobName(folder)),
		"tenant":     o.tenant,
		"gang":       map[string]any{"gpus": o.gpus, "perNode": o.perNode},
		"run":        present(map[string]any{"command": argv[:1], "image": o.image}),
		"checkpoint": present(map[string]any{"dir": o.checkpointDir, "grace": o.grace}),
		"value":      present(map[string]any{"bid": o.bid}),
		"limits":     present(map[string]any{"time": o.time}),
	}), "", "  ")
	if err != nil {
		return workload.Spec{}, err
	}
	spec, err := config.ParseJob(runDocument, document)
	spec.Run.Command, spec.Run.Env, spec.Run.Secrets = argv, env, o.secrets
	return spec, blameFlag(err)
}

// runDocument names the job's document in errors.
const runDocument = "sluice run"

// blameFlag moves a fault from the document, which the user has never seen, to its flag.
func blameFlag(err error) error {
	e, ok := errors.AsType[*workload.Error](err)
	if !ok {
		return err
	}
	faults := wire.RemoteFaultsOf(e, runDocument)
	if len(faults) == 0 {
		return err
	}
	fault := faults[0]
	return workload.Errorf(e.Kind, "%s: %s", cmp.Or(flagOf[fault.Path], fault.Path), fault.Text).Hint("%s", cmp.Or(workload.NextOf(err), "sluice run --help"))
}

// flagOf names the flag behind a key of the document.
var flagOf = map[string]string{
	"name": "--name", "tenant": "--tenant", "gang.gpus": "--gpus", "gang.perNode": "--per-node", "run.image": "--image",
	"checkpoint.dir": "--checkpoint-dir", "checkpoint.grace": "--grace", "value.bid": "--bid", "limits.time": "--time",
}

// present removes the keys of flags that were not given.
func present(keys map[string]any) map[string]any {
	for key, value := range keys {
		if value == "" {
			delete(keys, key)
		}
	}
	return keys
}

var notInNames = regexp.MustCompile(`[^a-z0-9]+`)

// jobName turns a folder's name into a job's.
func jobName(folder string) string {
	name := notInNames.ReplaceAllString(strings.ToLower(folder), "-")
	name = strings.Trim(name[:min(len(name), 59)], "-")
	if strings.Trim(name, "0123456789") == "" { // Commands would take a number for an id.
		return strings.TrimSuffix("run-"+name, "-")
	}
	return name
}
