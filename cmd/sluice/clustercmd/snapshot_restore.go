package clustercmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/cmd/sluice/command"
	"github.com/sluice-project/sluice/cmd/sluice/output"
	"github.com/sluice-project/sluice/cmd/sluice/setup"
	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/recovery"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/display"
)

// restoreRequest holds the flags of `sluice cluster snapshot restore`.
type restoreRequest struct {
	recovery.Restore
	machine      setup.Machine
	servers      string
	newAuthority bool

	skipData, dryRun, yes bool
}

func snapshotRestoreCommand(a *command.App) *cobra.Command {
	var o restoreRequest
	cmd := &cobra.Command{
		Use:   "restore FILE --in-place | --servers HOST,HOST... | --data-dir DIR",
		Short: "Restore a backup as the first server of a new cluster",
		Long: "Restore a backup on a single server. No server needs to run. When that server\n" +
			"starts, it forms a new cluster, which other servers then join with empty data\n" +
			"directories. The old servers must never run again.\n\n" +
			"If FILE is -, the command reads standard input.\n\n" +
			"If FILE is a folder or bucket, the command restores this cluster's newest backup\n" +
			"there.\n" + placeHelp + "\n\nThe datasets come from the folder that automatic backups keep beside their\n" +
			"files. If a restore is interrupted, run it again: it copies only the rest.\n\n" +
			"--in-place replaces the Raft log of this machine's stopped server, or of\n" +
			"--data-dir. The server keeps its datasets, code and trends, including versions\n" +
			"that are newer than the backup. The old log stays under the data directory. If\n" +
			"the restore drops jobs or datasets, the command first lists them, and asks for\n" +
			"confirmation on a terminal.\n\n" +
			"--servers sets up a blank machine as the first server of that list, and copies\n" +
			"the certificate authority from --ca-dir. See docs/admin/backup-and-recovery.md#all-servers-are-gone.\n\n" +
			"--data-dir alone only creates that data directory. Put the old cluster's ca\n" +
			"directory into it first, or all secrets are lost and every node must enrol\n" +
			"again. If DIR belongs to this machine's server, that server's settings give the\n" +
			"name and address, and the cluster's own etcd is recreated.\n\n" +
			"The cluster starts with scheduling frozen. Every node is unknown until it\n" +
			"registers. Running work is stopped, and jobs are queued again. Run `sluice\n" +
			"cluster thaw` when the nodes are back, or when the longest lease of a job has\n" +
			"passed. Other changes after the backup are lost. New jobs get ids far above the\n" +
			"last one. Tokens, nodes and users that were revoked or removed after the backup\n" +
			"stay so, if the ca directory records them.",
		Args: command.Arguments("FILE"),
		RunE: func(cmd *cobra.Command, args []string) error {
			o.Etcd.Password = a.Env("SLUICE_ETCD_PASSWORD")
			if in, installed := installedServer(o.machine, o.Dir); o.InPlace && installed {
				o.Dir = in.Dir
			}
			switch {
			case o.TakeOver && o.Drill:
				return errTakeOverInDrill()
			case o.dryRun && !o.InPlace:
				return cli.Usagef("--dry-run needs --in-place").Hint("sluice cluster snapshot inspect FILE shows what a backup holds")
			case o.servers != "":
				return o.onBlankMachine(cmd, a, args[0])
			case o.newAuthority:
				return cli.Usagef("--new-authority needs --servers").Hint("after a restore with --data-dir, the server's --bootstrap creates a certificate authority")
			case o.Dir == "":
				return cli.Usagef("%s: --data-dir is missing", cmd.CommandPath()).
					Hint("on an installed server, give --in-place; on a blank machine, --servers: docs/admin/backup-and-recovery.md#all-servers-are-gone")
			}
			return o.intoDirectory(cmd, a, args[0])
		},
	}
	f := cmd.Flags()
	f.StringVar(&o.servers, "servers", "", "set up this blank machine as the first of these servers")
	f.BoolVar(&o.newAuthority, "new-authority", false, "with --servers: create a new certificate authority, if the ca directory is lost; "+
		"all secrets are lost, every node must enrol again, and tokens stay valid")
	f.BoolVar(&o.InPlace, "in-place", false, "replace the Raft log of a stopped server, and keep its datasets, code and trends")
	f.BoolVar(&o.dryRun, "dry-run", false, "with --in-place: only show what the restore would keep and drop")
	f.BoolVarP(&o.yes, "yes", "y", false, "skip the confirmation prompt")
	f.BoolVar(&o.skipData, "skip-data", false, "do not copy the datasets that are stored beside the backup")
	f.BoolVar(&o.TakeOver, "take-over", false, takeOverHelp)
	f.BoolVar(&o.Drill, "drill", false, "with --in-place: "+drillHelp)
	f.StringVar(&o.ID, "id", "s1", "name of the server")
	f.StringVar(&o.Dir, "data-dir", "", "data directory to create; it may already contain the folders ca and store")
	f.StringVar(&o.CADir, "ca-dir", "", "directory of the cluster's certificate authority; default: <data-dir>/ca")
	f.StringVar(&o.Raft, "raft", "127.0.0.1:7071", "address for Raft traffic from the other servers")
	f.StringSliceVar(&o.Etcd.Endpoints, "etcd-endpoints", nil, "etcd that the server will use; default: the embedded one")
	f.StringVar(&o.Etcd.CACert, "etcd-cacert", "", "CA certificate of etcd")
	f.StringVar(&o.Etcd.Cert, "etcd-cert", "", "client certificate for etcd")
	f.StringVar(&o.Etcd.Key, "etcd-key", "", "key of the client certificate for etcd")
	f.StringVar(&o.Etcd.Username, "etcd-username", "", "user of etcd; the password comes from SLUICE_ETCD_PASSWORD")
	return cmd
}

func (o restoreRequest) intoDirectory(cmd *cobra.Command, a *command.App, address string) error {
	in, installed := installedServer(o.machine, o.Dir)
	if installed {
		if !cmd.Flags().Changed("id") {
			o.ID = in.ID
		}
		if !cmd.Flags().Changed("raft") {
			o.Raft = in.Raft
		}
		if o.ID != in.ID {
			return cli.Usagef("--id is %s, but %s calls this server %s", cli.Clean(o.ID), setup.ServerSettings, in.ID)
		}
		o.CADir, o.EtcdLater = cmp.Or(o.CADir, in.CADir), in.Etcd && len(o.Etcd.Endpoints) == 0
	}
	if !workload.ValidName(o.ID) {
		return cli.Usagef("invalid --id %q: use lower-case letters, digits or hyphens", o.ID)
	}
	id, err := identity.ClusterIDIn(cmp.Or(o.CADir, filepath.Join(o.Dir, "ca")))
	if err != nil {
		return err
	}
	if o.InPlace && id == "" {
		return workload.Errorf(workload.NotFound, "%s is no server's data directory, or has lost its certificate authority", o.Dir).
			Hint("check --data-dir and --ca-dir, or put your copy of the ca directory there, as sluice cluster keys restore does")
	}
	return withBackup(cmd.Context(), a, address, id, func(f openedBackup) error {
		r, err := o.restore(cmd.Context(), a, f)
		if errors.Is(err, errDryRun) {
			return nil
		}
		if err != nil {
			return err
		}
		return finishRestore(a, o.Restore, r, o.machine, in, installed, o.summary(a, f))
	})
}

const (
	drillHelp    = "for a recovery drill on a copy of the machine; leaves the original cluster's files in the data store's bucket untouched"
	takeOverHelp = "write and delete under the original cluster's prefix in the data store's bucket; use it only if that cluster is gone"
)

func errTakeOverInDrill() error {
	return cli.Usagef("--take-over cannot be combined with --drill").Hint("give --take-over only if the original cluster is gone")
}

var errDryRun = errors.New("nothing was changed")

// restore tells what it will drop before it changes anything.
func (o restoreRequest) restore(ctx context.Context, a *command.App, f openedBackup) (recovery.Restored, error) {
	if !o.skipData {
		o.Beside = f.beside
	}
	o.Confirm = func(p recovery.Preview) error {
		if o.dryRun {
			return cmp.Or(o.showDryRun(a, f, p), errDryRun)
		}
		for _, dropped := range p.Dropped {
			fmt.Fprintf(a.Err, "the restore drops %s\n", cli.Clean(dropped))
		}
		if len(p.Dropped) > 0 && !o.yes {
			if err := a.Confirm(ctx, "Restore the backup?"); err != nil {
				return err
			}
		}
		if p.DataBytes > 0 {
			fmt.Fprintf(a.Err, "copying %s of data sets from %s\n", workload.FormatBytes(p.DataBytes), cli.Clean(f.beside.String()))
		}
		return nil
	}
	return o.Restore.Restore(ctx, f.File)
}

func (o restoreRequest) showDryRun(a *command.App, f openedBackup, p recovery.Preview) error {
	m := &sluicev1.SnapshotRestored{Directory: o.Dir, Server: o.ID, From: f.Index, DryRun: true, Newer: p.Newer, Dropped: p.Dropped, DataSize: p.DataBytes}
	return output.ShowOne(&a.Printer, m, (*sluicev1.SnapshotRestored).GetDirectory, func(m *sluicev1.SnapshotRestored) {
		fmt.Fprintf(a.Out, "the backup is %s, taken %s\n", cli.Clean(f.address), a.Time(int64(f.Wall)))
		if m.GetDataSize() > 0 {
			fmt.Fprintf(a.Out, "the restore would copy %s of data sets from the backup\n", workload.FormatBytes(m.GetDataSize()))
		}
		if len(m.GetNewer()) > 0 {
			fmt.Fprintf(a.Out, "the restore would keep the newer data sets %s\n", cli.Clean(strings.Join(m.GetNewer(), ", ")))
		}
		for _, dropped := range m.GetDropped() {
			fmt.Fprintf(a.Out, "the restore would drop %s\n", cli.Clean(dropped))
		}
		fmt.Fprintln(a.Out, "other changes after the backup, such as those of the policy, would be lost too")
		fmt.Fprintln(a.Out, "nothing was changed")
	})
}

func (o restoreRequest) onBlankMachine(cmd *cobra.Command, a *command.App, address string) error {
	for _, name := range []string{"id", "raft", "data-dir", "in-place"} {
		if cmd.Flags().Changed(name) {
			return cli.Usagef("--%s cannot be combined with --servers", name).Hint("the first entry of --servers sets the name and address; to change the directory, set SLUICE_DATA_DIR in %s", setup.ServerSettings)
		}
	}
	if o.newAuthority == (o.CADir != "") {
		return cli.Usagef("--servers needs either --ca-dir or --new-authority").Hint("--ca-dir names your copy of a server's ca directory")
	}
	all, err := parseServers(o.servers)
	if err != nil {
		return err
	}
	store := etcdFlags{cmp.Or(strings.Join(o.Etcd.Endpoints, ","), embeddedEtcd), o.Etcd.CACert, o.Etcd.Cert, o.Etcd.Key}
	if err := store.validate(); err != nil {
		return err
	}
	if err := o.machine.CheckWritable(); err != nil {
		return err
	}
	id := ""
	if !o.newAuthority {
		if id, err = identity.ClusterIDIn(o.CADir); err != nil {
			return err
		}
		if id == "" {
			return workload.Errorf(workload.NotFound, "%s holds no certificate authority", o.CADir).Hint("--ca-dir names the directory with ca.pem and ca.key")
		}
	}
	return withBackup(cmd.Context(), a, address, id, func(f openedBackup) error {
		return o.rebuild(cmd.Context(), a, setup.Rebuilding{Servers: all, Etcd: store.config(a), CACopy: o.CADir, Cluster: f.Cluster}, f)
	})
}

func (o restoreRequest) rebuild(ctx context.Context, a *command.App, plan setup.Rebuilding, f openedBackup) error {
	var restored recovery.Restored
	plan.Restore = func(in setup.Installed) (err error) {
		o.ID, o.Dir, o.Raft = in.ID, in.Dir, in.Raft
		o.EtcdLater = in.Etcd && len(o.Etcd.Endpoints) == 0
		restored, err = o.restore(ctx, a, f)
		return err
	}
	in, err := o.machine.Rebuild(plan, time.Now())
	if err != nil {
		return err
	}
	o.CADir = in.CADir
	return finishRestore(a, o.Restore, restored, o.machine, in, true, o.summary(a, f))
}

// summary returns the function that prints what was restored.
func (o restoreRequest) summary(a *command.App, f openedBackup) func(*sluicev1.SnapshotRestored) {
	return func(m *sluicev1.SnapshotRestored) {
		policy := display.Count(m.GetDocuments(), "document") + " written to etcd"
		if o.EtcdLater {
			policy = "the server brings the policy into etcd"
		}
		fmt.Fprintf(a.Out, "restored entry %d into %s, as entry %d of a new cluster; %s\n", m.GetFrom(), m.GetDirectory(), m.GetIndex(), policy)
		fmt.Fprintf(a.Out, "the backup is %s, taken %s\n", cli.Clean(f.address), a.Time(int64(f.Wall)))
		if m.GetDataSize() > 0 {
			fmt.Fprintf(a.Out, "copied %s of data sets from the backup\n", workload.FormatBytes(m.GetDataSize()))
		}
		if len(m.GetNewer()) > 0 {
			fmt.Fprintf(a.Out, "kept the newer data sets %s\n", cli.Clean(strings.Join(m.GetNewer(), ", ")))
		}
		if m.GetKept() != "" {
			fmt.Fprintf(a.Out, "the former log is in %s\n", m.GetKept())
		}
	}
}
