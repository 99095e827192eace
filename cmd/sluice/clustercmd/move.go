package clustercmd

import (
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/cmd/sluice/command"
	"github.com/sluice-project/sluice/cmd/sluice/setup"
)

func clusterMoveCommand(a *command.App) *cobra.Command {
	var machine setup.Machine
	var servers string
	var newEtcd bool
	cmd := &cobra.Command{
		Use:   "move --servers HOST,HOST...",
		Short: "Give this server or node the servers' new addresses",
		Long: "Give this server or node the servers' new addresses. The command rewrites the\n" +
			"machine's settings, and starts nothing. A node needs it only if all servers have\n" +
			"moved.\n\n" +
			"A separate etcd cannot follow if most servers have moved. In that case use\n" +
			"--new-etcd on the first server. It creates an empty etcd, which the leader fills\n" +
			"with the policy in force.",
		Example: "  sluice cluster move --servers 10.1.0.1,10.1.0.2,10.1.0.3\n  sluice cluster move --servers s1=10.0.0.1,s3=10.0.0.3,s4=10.0.0.4",
		Args:    command.Arguments(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if servers == "" {
				return cli.Usagef("%s: --servers is missing", cmd.CommandPath()).Hint("list the current addresses of all servers")
			}
			all, err := parseServers(servers)
			if err != nil {
				return err
			}
			if err := machine.CheckWritable(); err != nil {
				return err
			}
			units, err := machine.Move(cmd.Context(), all, newEtcd, time.Now())
			if err != nil {
				return err
			}
			if in, server, _ := machine.Installed(); server { // An error is unlikely, as Move has just read the same file.
				updateContextAddresses(a, setup.Addresses(all), in.CADir)
			}
			fmt.Fprintf(a.Out, "This machine looks for the servers at %s.\n", setup.Addresses(all))
			if len(units) > 0 {
				fmt.Fprintf(a.Out, "next: systemctl restart %s\n", strings.Join(units, " "))
			}
			return nil
		},
	}
	cmd.Flags().StringVar(&servers, "servers", "", "all servers in the order of the first setup, or each as NAME=HOST")
	cmd.Flags().BoolVar(&newEtcd, "new-etcd", false, "recreate a separate etcd on this server")
	return cmd
}
