package clustercmd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/cmd/sluice/command"
	"github.com/sluice-project/sluice/cmd/sluice/setup"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/workload"
)

// joinRequest describes a machine that is to join a cluster.
type joinRequest struct {
	id, token, servers string
	parsedToken        identity.JoinToken
	etcd               etcdFlags
	site, hall, rack   string
	machine            setup.Machine
}

// parseArgs validates and stores the arguments NAME and TOKEN, and checks that --servers was given.
func (j *joinRequest) parseArgs(cmd *cobra.Command, args []string) error {
	if err := command.Arguments("NAME", "TOKEN")(cmd, args); err != nil {
		return err
	}
	j.id, j.token = args[0], args[1]
	var err error
	if j.parsedToken, err = identity.ParseJoinToken(j.token); err != nil {
		return err
	}
	if !workload.ValidName(j.id) {
		return cli.Usagef("%q must be 1 to 63 of a-z, 0-9 and hyphen", cli.Clean(j.id))
	}
	if j.servers == "" {
		return cli.Usagef("%s: --servers is missing", cmd.CommandPath()).Hint("`sluice cluster init` printed the whole command")
	}
	return nil
}

func clusterJoinCommand(a *command.App) *cobra.Command {
	j := &joinRequest{}
	cmd := &cobra.Command{
		Use:   "join NAME TOKEN --servers HOST,HOST...",
		Short: "Set up this machine as one more server of a cluster",
		Long: "Set up this machine as one more server of a cluster. It gets an etcd member too,\n" +
			"if the other servers have one. The command starts nothing.\n\n" +
			"`sluice cluster init` prints the whole command for the first servers. For a later\n" +
			"server, make a token with `sluice token server NAME` and add its host to the list.\n" +
			"The list must include a running server. A repeat changes nothing.",
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := j.parseArgs(cmd, args); err != nil {
				return err
			}
			if err := errors.Join(j.etcd.validate(), j.machine.CheckWritable()); err != nil {
				return err
			}
			return j.joinAsServer(cmd.Context(), a)
		},
	}
	cmd.Flags().StringVar(&j.servers, "servers", "", "all servers in the order given to sluice cluster init, by name or address, or each as NAME=HOST")
	cmd.Flags().StringVar(&j.etcd.endpoints, "etcd", ownEtcd, "etcd that keeps the policy: own, or https://HOST:2379")
	j.etcd.addTLSFlags(cmd.Flags())
	return cmd
}

// joinAsServer sets this machine up as a further server of the cluster, and prints how to start it.
func (j *joinRequest) joinAsServer(ctx context.Context, a *command.App) error {
	all, err := parseServers(j.servers)
	if err != nil {
		return err
	}
	at := slices.IndexFunc(all, func(s setup.Server) bool { return s.ID == j.id })
	if at < 0 || len(all) < 2 {
		return cli.Usagef("--servers names no host for %s, but for %s", j.id, strings.Join(setup.IDs(all), ", ")).Hint("add this machine's host to the list; its name is the first part of it, or write %s=HOST", j.id)
	}
	cluster, joined, err := j.machine.HasJoined(all[at], j.parsedToken, j.etcd.config(a))
	if err != nil {
		return err
	}
	if joined {
		fmt.Fprintf(a.Out, "%s\nThis machine is server %s of cluster %s already. If it was removed, start it so that it finds that out, and join again.\n", unchangedNote, j.id, cluster)
		return nil
	}
	if cluster, err = j.machine.JoinServer(ctx, all, at, j.token, j.etcd.config(a)); err != nil {
		return err
	}
	fmt.Fprintf(a.Out, "Server %s of cluster %s is set up. Start it now:\n", j.id, cluster)
	if j.etcd.endpoints == ownEtcd {
		fmt.Fprintln(a.Out, "  systemctl restart etcd")
	}
	fmt.Fprintln(a.Out, "  systemctl enable --now sluice-server")
	return nil
}

// parseServers reads the list of --servers.
func parseServers(list string) ([]setup.Server, error) {
	all, err := setup.Servers(strings.Split(list, ","))
	if err == nil {
		return all, nil
	}
	if bad, ok := errors.AsType[*setup.HostError](err); ok {
		return nil, cli.Usagef("%v", &setup.HostError{Text: cli.Clean(bad.Text)})
	}
	return nil, command.AsUsageError(err)
}

// NodeJoinCommand returns the command `sluice node join`.
func NodeJoinCommand(a *command.App) *cobra.Command {
	j := &joinRequest{}
	cmd := &cobra.Command{
		Use:   "join NAME TOKEN --servers HOST,HOST...",
		Short: "Set up this machine as a node of a cluster",
		Long: "Set up this machine as a node of a cluster. `sluice cluster init` prints the whole command\n" +
			"for the first nodes; for others `sluice token node NAME` makes the token. Nothing is started.\n\n" +
			"A repeat changes nothing. With a new token, it only stores that token for the agent's next start.",
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := j.parseArgs(cmd, args); err != nil {
				return err
			}
			if err := j.machine.CheckWritable(); err != nil {
				return err
			}
			return j.joinAsNode(a)
		},
	}
	f := cmd.Flags()
	f.StringVar(&j.servers, "servers", "", "the cluster's servers, by name or address")
	f.StringVar(&j.site, "site", "", "site of the node")
	f.StringVar(&j.hall, "hall", "", "hall of the site")
	f.StringVar(&j.rack, "rack", "", "rack of the hall")
	return cmd
}

func (j *joinRequest) joinAsNode(a *command.App) error {
	all, err := parseServers(j.servers)
	if err != nil {
		return err
	}
	changed, err := j.machine.JoinNode(setup.Node{Name: j.id, Token: j.token, Servers: all, Site: j.site, Hall: j.hall, Rack: j.rack}, j.parsedToken)
	if err != nil {
		return err
	}
	if !changed {
		fmt.Fprintln(a.Out, unchangedNote)
	}
	fmt.Fprintf(a.Out, "Node %s is set up. Start it:\n  systemctl enable --now sluice-agent\n", j.id)
	return nil
}
