package jobcmd

import (
	"context"
	"fmt"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/cmd/sluice/command"
	"github.com/sluice-project/sluice/proto/client"
	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload/display"
)

type copyOptions struct {
	node       string
	checkpoint bool
}

func copyCommand(a *command.App) *cobra.Command {
	var o copyOptions
	cmd := &cobra.Command{
		Use:   "cp SOURCE DESTINATION",
		Short: "Copy files from a running or ended job, or into a running one",
		Long: "Copy a file or a folder, as cp -r does. One side is JOB:PATH, where PATH is relative to\n" +
			"the job's working directory, and ~ is its home. JOB: alone is all that the directory holds.\n" +
			"The destination changes only after all of the copy has arrived with the right digest.",
		Example: "  sluice job cp train:out/model.pt .\n  sluice job cp train: results\n  sluice job cp --checkpoint train: .\n  sluice job cp data.csv train:",
		Args:    command.Arguments("SOURCE", "DESTINATION"),
		RunE:    func(cmd *cobra.Command, args []string) error { return o.copy(cmd.Context(), a, args[0], args[1]) },
	}
	cmd.Flags().StringVar(&o.node, "node", "", "node to use, if the job has several; default: the job's first node")
	cmd.Flags().BoolVar(&o.checkpoint, "checkpoint", false, "copy the job's newest checkpoint, or PATH in its directory")
	return cmd
}

// splitJobPath parses JOB:PATH. As for scp, a slash before the colon makes it a local path, and so does a drive on Windows.
func splitJobPath(text string) (job, path string, inJob bool) {
	job, path, found := strings.Cut(text, ":")
	drive := filepath.VolumeName(text) != "" && strings.Trim(job, "0123456789") != "" // Windows takes 7: for a drive too.
	if !found || job == "" || strings.ContainsAny(job, `/\`) || drive {
		return "", "", false
	}
	return job, path, true
}

func (o copyOptions) copy(ctx context.Context, a *command.App, source, destination string) error {
	fromJob, fromPath, download := splitJobPath(source)
	toJob, toPath, upload := splitJobPath(destination)
	switch {
	case download == upload || source == "" || destination == "":
		return cli.Usagef("sluice job cp: one side must be JOB:PATH, and the other a path on this machine").Hint("sluice job cp JOB:out/model.pt .")
	case upload && o.checkpoint:
		return cli.Usagef("sluice job cp: --checkpoint copies only from a job").Hint("omit --checkpoint")
	}
	c, err := a.Connect()
	if err != nil {
		return err
	}
	bar := a.Progress("copying")
	show := func(done, total int64) {
		bar.Describe("copying %s", display.Bytes(total))
		bar.Set(done, total)
	}
	var copied client.Copied
	if download {
		req := &sluicev1.ReadJobFilesRequest{Id: fromJob, Path: fromPath, Node: o.node, Checkpoint: o.checkpoint}
		copied, err = c.CopyFromJob(ctx, req, destination, show)
	} else {
		copied, err = c.CopyToJob(ctx, source, &sluicev1.JobFiles{Id: toJob, Path: toPath, Node: o.node}, show)
		copied.Target = destination
	}
	bar.Stop()
	if err != nil {
		return err
	}
	for _, name := range copied.Changed {
		fmt.Fprintf(a.Err, "warning: %s changed during the copy\n", cli.Clean(name))
	}
	if n := len(copied.Skipped); n > 0 {
		fmt.Fprintf(a.Err, "warning: left out %s to something outside the copy, such as %s\n", display.Count(int64(n), "link"), cli.Clean(copied.Skipped[0]))
	}
	fmt.Fprintf(a.Err, "copied %s to %s, and verified it\n", display.Bytes(copied.Bytes), cli.Clean(copied.Target))
	return nil
}
