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
	"github.com/sluice-project/sluice/scheduler/model/config"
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
		RunE: func(cmd *cobra.Command, args []string) error { return runFolderAsJob(cmd.Context(), a, args, o) },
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

func runFolderAsJob(ctx context.Context, a *command.App, argv []string, o runOptions) error {
	dir, err := os.Getwd()
	if err != nil {
		return err
	}
	if o.image != "" && !strings.Contains(o.image, "@") {
		if o.image, err = PinImage(ctx, a, o.image); err != nil {
			return err
		}
	}
	spec, err := o.buildSpec(a.Env, filepath.Base(dir), argv)
	if err != nil {
		return err
	}
	files, err := listSnapshotFiles(ctx, dir)
	if err != nil {
		return err
	}
	fmt.Fprintf(a.Err, "snapshot of %s: %s, %.1f MiB\n", cli.Clean(dir), display.Count(int64(len(files)), "file"), float64(totalFileSize(files))/(1<<20))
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
	job, err := c.SubmitJob(ctx, cli.WithCurrentJob(a.Env, &sluicev1.SubmitJobRequest{Document: config.RenderJob(spec), File: runDocumentName}))
	if err != nil {
		return attributeErrorToFlag(err)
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
	job, err := c.Follow(ctx, id, a.Out)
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

// buildSpec builds the job's specification from the flags of `sluice run`. It writes them into a job document and
// parses that, so that the flags accept the same units and get the same validation as a document's keys.
func (o runOptions) buildSpec(getenv func(string) string, folder string, argv []string) (workload.Spec, error) {
	env := map[string]string{"PYTHONUNBUFFERED": "1"} // Python would otherwise buffer its output and delay the log.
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
	document, err := json.MarshalIndent(dropEmptyValues(map[string]any{
		"kind":       "Job",
		"name":       cmp.Or(o.name, jobNameFromFolder(folder)),
		"tenant":     o.tenant,
		"gang":       map[string]any{"gpus": o.gpus, "perNode": o.perNode},
		"run":        dropEmptyValues(map[string]any{"command": argv[:1], "image": o.image}),
		"checkpoint": dropEmptyValues(map[string]any{"dir": o.checkpointDir, "grace": o.grace}),
		"value":      dropEmptyValues(map[string]any{"bid": o.bid}),
		"limits":     dropEmptyValues(map[string]any{"time": o.time}),
	}), "", "  ")
	if err != nil {
		return workload.Spec{}, err
	}
	spec, err := config.ParseJob(runDocumentName, document)
	spec.Run.Command, spec.Run.Env, spec.Run.Secrets = argv, env, o.secrets
	return spec, attributeErrorToFlag(err)
}

// runDocumentName is the file name that errors give the job document which `sluice run` generates.
const runDocumentName = "sluice run"

// attributeErrorToFlag rewrites an error about a key of the generated job document, which the user has never seen, so that it
// names the flag that set the key. Other errors are returned unchanged.
func attributeErrorToFlag(err error) error {
	e, ok := errors.AsType[*workload.Error](err)
	if !ok {
		return err
	}
	faults := wire.RemoteFaultsOf(e, runDocumentName)
	if len(faults) == 0 {
		return err
	}
	fault := faults[0]
	return workload.Errorf(e.Kind, "%s: %s", cmp.Or(flagByDocumentKey[fault.Path], fault.Path), fault.Text).Hint("%s", cmp.Or(workload.NextOf(err), "sluice run --help"))
}

// flagByDocumentKey maps each key of the generated job document to the flag of `sluice run` that sets it.
var flagByDocumentKey = map[string]string{
	"name": "--name", "tenant": "--tenant", "gang.gpus": "--gpus", "gang.perNode": "--per-node", "run.image": "--image",
	"checkpoint.dir": "--checkpoint-dir", "checkpoint.grace": "--grace", "value.bid": "--bid", "limits.time": "--time",
}

// dropEmptyValues deletes the entries whose value is the empty string, as it is for an unset flag, and returns the map.
func dropEmptyValues(keys map[string]any) map[string]any {
	for key, value := range keys {
		if value == "" {
			delete(keys, key)
		}
	}
	return keys
}

var invalidNameChars = regexp.MustCompile(`[^a-z0-9]+`)

// jobNameFromFolder derives a valid job name from a folder's name.
func jobNameFromFolder(folder string) string {
	name := invalidNameChars.ReplaceAllString(strings.ToLower(folder), "-")
	name = strings.Trim(name[:min(len(name), 59)], "-")
	if strings.Trim(name, "0123456789") == "" { // Commands would mistake a name of digits alone for a job id.
		return strings.TrimSuffix("run-"+name, "-")
	}
	return name
}
