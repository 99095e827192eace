package servicecmd

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/cmd/sluice/command"
	"github.com/sluice-project/sluice/cmd/sluice/output"
	"github.com/sluice-project/sluice/proto/sluicev1"
)

func endpointsCommand(a *command.App) *cobra.Command {
	return &cobra.Command{
		Use:   "endpoints [TENANT/]NAME",
		Short: "Print the URL of each ready replica",
		Args:  command.Arguments("NAME"),
		RunE: func(cmd *cobra.Command, args []string) error {
			s, err := getService(cmd.Context(), a, args[0])
			if err != nil {
				return err
			}
			endpoints := &sluicev1.ServiceEndpoints{Name: s.GetName(), Tenant: s.GetTenant()}
			for _, r := range s.GetReplicas() {
				if r.GetAddress() != "" {
					endpoints.Urls = append(endpoints.Urls, "http://"+r.GetAddress())
				}
			}
			name := func(*sluicev1.ServiceEndpoints) string { return qualifiedServiceName(s) }
			return output.ShowOne(&a.Printer, endpoints, name, func(e *sluicev1.ServiceEndpoints) {
				for _, url := range e.GetUrls() {
					fmt.Fprintln(a.Out, cli.Clean(url))
				}
			})
		},
	}
}
