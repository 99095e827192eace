package servicecmd

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/cmd/sluice/command"
	"github.com/sluice-project/sluice/cmd/sluice/jobcmd"
	"github.com/sluice-project/sluice/cmd/sluice/output"
	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/model/config"
)

func applyCommand(a *command.App) *cobra.Command {
	var file string
	var dryRun bool
	cmd := &cobra.Command{
		Use:   "apply FILE",
		Short: "Create or update a service from a file (- for standard input)",
		Long: "Add or change a service. A change of replicas or job.value keeps the running replicas.\n" +
			"Any other change starts one new replica. If that stays ready, the others are replaced one at a time.\n" +
			"The key lend is deprecated. To mine beside Kubernetes or Slurm, use sluice agent --fill.",
		Args: func(cmd *cobra.Command, args []string) error {
			if file != "" {
				return command.Arguments()(cmd, args)
			}
			return command.Arguments("FILE")(cmd, args)
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			if file == "" {
				file = args[0]
			}
			return applyServiceFile(cmd.Context(), a, file, dryRun)
		},
	}
	cmd.Flags().VarP((*command.SingleValue)(&file), "file", "f", "the same as the argument FILE")
	cmd.Flags().BoolVar(&dryRun, "dry-run", false, "let the server check the service, change nothing")
	return cmd
}

func applyServiceFile(ctx context.Context, a *command.App, file string, dryRun bool) error {
	data, err := a.ReadDocument(file)
	if err != nil {
		return err
	}
	pin := func(image string) (string, error) { return jobcmd.PinImage(ctx, a, image) }
	if data, err = config.PinServiceImage(file, command.UnixLines(data), pin); err != nil {
		return err
	}
	// The document is parsed here too, so that a mistake is reported with its line even without a server.
	if _, err := config.ParseService(file, data); err != nil {
		return err
	}
	c, err := a.Connect()
	if err != nil {
		return err
	}
	req := &sluicev1.ApplyServiceRequest{Document: string(data), File: file, DryRun: dryRun}
	a.ShowStops(ctx, &sluicev1.PreviewStopsRequest{ApplyService: req})
	resp, err := c.ApplyService(ctx, req)
	if err != nil {
		return err
	}
	for _, text := range resp.GetWarnings() {
		fmt.Fprintf(a.Err, "warning: %s\n", cli.Clean(text))
	}
	name := func(r *sluicev1.ApplyServiceResponse) string { return qualifiedServiceName(r.GetService()) }
	return output.ShowOne(&a.Printer, resp, name, func(r *sluicev1.ApplyServiceResponse) {
		switch outcome := cli.Clean(r.GetOutcome()); {
		case dryRun:
			fmt.Fprintf(a.Out, "valid; service %s would be %s\n", name(r), outcome)
		case outcome == "updated":
			fmt.Fprintf(a.Out, "service %s updated; revision %d replaces its replicas one at a time\n", name(r), r.GetService().GetRevision())
		default:
			fmt.Fprintf(a.Out, "service %s %s\n", name(r), outcome)
		}
	})
}
