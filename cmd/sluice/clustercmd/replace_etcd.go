package clustercmd

import (
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/sluice-project/sluice/cmd/sluice/command"
	"github.com/sluice-project/sluice/cmd/sluice/setup"
)

func clusterReplaceEtcdCommand(a *command.App) *cobra.Command {
	var machine setup.Machine
	var servers string
	var first bool
	cmd := &cobra.Command{
		Use:   "replace-etcd",
		Short: "Replace this server's etcd member with an empty one, if etcd runs separately",
		Long: "Replace this server's member of a separate etcd that Sluice has set up.\n" +
			"Use it when that member has lost its data or is missing. The new member gets its\n" +
			"data from the others. The former data stays on the disk. The command starts\n" +
			"nothing.\n\n" +
			"If most members have lost their data, use --first on one server, and then replace\n" +
			"the others in turn. The leader fills the new etcd with the policy in force.",
		Args: command.Arguments(),
		RunE: func(cmd *cobra.Command, _ []string) (err error) {
			var all []setup.Server
			if servers != "" {
				if all, err = parseServers(servers); err != nil {
					return err
				}
			}
			if err := machine.CheckWritable(); err != nil {
				return err
			}
			if in, installed, _ := machine.Installed(); installed && !in.Etcd { // ReplaceEtcd reports unreadable settings.
				fmt.Fprintln(a.Out, unchangedNote+"\nThis server embeds etcd. With other servers, it replaces a lost member by itself.")
				return nil
			}
			if err := machine.ReplaceEtcd(cmd.Context(), all, first, time.Now()); err != nil {
				return err
			}
			fmt.Fprintln(a.Out, "This server has a new, empty member of etcd.\nnext: systemctl restart etcd")
			return nil
		},
	}
	cmd.Flags().StringVar(&servers, "servers", "", "the cluster's servers; default: those that this server's settings name")
	cmd.Flags().BoolVar(&first, "first", false, "start a new etcd cluster here; use it when most members are lost")
	return cmd
}
