package clustercmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/cmd/sluice/command"
	"github.com/sluice-project/sluice/cmd/sluice/output"
	"github.com/sluice-project/sluice/cmd/sluice/release"
	"github.com/sluice-project/sluice/cmd/sluice/setup"
	"github.com/sluice-project/sluice/proto/client"
	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler"
	"github.com/sluice-project/sluice/scheduler/backup"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/atomicfile"
	"github.com/sluice-project/sluice/workload/display"
)

func snapshotCommand(a *command.App) *cobra.Command {
	return command.Noun("snapshot", "Save, look into and restore backups of the cluster's state", snapshotSaveCommand(a), snapshotInspectCommand(a), snapshotRestoreCommand(a))
}

func snapshotSaveCommand(a *command.App) *cobra.Command {
	var withHistory bool
	disk := scheduler.Disk{Version: release.Version()}
	cmd := &cobra.Command{
		Use:   "save FILE",
		Short: "Save a backup of everything that the leader has acknowledged",
		Long: "Save everything that the leader has acknowledged. The file contains no readable\n" +
			"secret, but it lists every job and its submitter. Also keep a copy of the\n" +
			"authority, which is a server's ca directory. Without it, every node must enrol\n" +
			"again after a restore.\n\n" +
			"With --history the file is larger, and a restored cluster can show and prove its\n" +
			"earlier accounts and changes. Scheduled backups always include the history.\n\n" +
			"If no server leads, the file contains the state of the answering server.\n" +
			"--data-dir reads the directory of a stopped server instead.",
		Args: command.Arguments("FILE"),
		RunE: func(cmd *cobra.Command, args []string) error {
			write := func(to *os.File) error { return fetchSnapshot(cmd.Context(), a, to, withHistory) }
			if disk.Dir != "" {
				in, _ := installedServer(setup.Machine{}, disk.Dir)
				disk.CADir = cmp.Or(disk.CADir, in.CADir)
				write = func(to *os.File) error { _, err := disk.Save(to); return err }
			}
			if err := writeSnapshotFile(args[0], write); err != nil {
				return err
			}
			return showSnapshot(a, args[0])
		},
	}
	cmd.Flags().BoolVar(&withHistory, "history", false, "include the whole history")
	cmd.Flags().StringVar(&disk.Dir, "data-dir", "", "read this directory of a stopped server instead; always includes the history")
	cmd.Flags().StringVar(&disk.CADir, "ca-dir", "", "directory of that server's authority; default <data-dir>/ca")
	return cmd
}

// writeSnapshotFile writes a backup to a temporary file, verifies it and renames it to file. That file thus
// never contains half a backup, and a failure never destroys an older one.
func writeSnapshotFile(file string, write func(*os.File) error) error {
	return atomicfile.Fill(file, atomicfile.Options{Mode: 0o600, Sync: true}, func(temp *os.File) error {
		if err := write(temp); err != nil {
			return err
		}
		_, err := backup.Open(temp.Name()) // The backup is verified before anybody relies on it.
		return err
	})
}

func fetchSnapshot(ctx context.Context, a *command.App, temp *os.File, withHistory bool) error {
	c, err := a.Connect()
	if err != nil {
		return err
	}
	return c.Try(ctx, func(s client.Services) error {
		if _, err := temp.Seek(0, io.SeekStart); err != nil {
			return err
		}
		if err := temp.Truncate(0); err != nil {
			return err
		}
		stream, err := s.SaveSnapshot(ctx, &sluicev1.SaveSnapshotRequest{History: withHistory})
		for err == nil {
			var m *sluicev1.SaveSnapshotResponse
			if m, err = stream.Recv(); err == nil {
				_, err = temp.Write(m.GetData())
			}
		}
		if errors.Is(err, io.EOF) {
			return nil
		}
		return err
	})
}

func snapshotInspectCommand(a *command.App) *cobra.Command {
	return &cobra.Command{
		Use:   "inspect FILE",
		Short: "Check a backup and show its contents; needs no server",
		Args:  command.Arguments("FILE"),
		RunE:  func(_ *cobra.Command, args []string) error { return showSnapshot(a, args[0]) },
	}
}

func showSnapshot(a *command.App, file string) error {
	f, err := backup.Open(file)
	if err != nil {
		return err
	}
	c := f.State.Census()
	m := &sluicev1.SnapshotInfo{File: file, Size: f.Size, Sha256: f.SHA256, Cluster: f.Cluster, Server: f.Server, Version: f.Version, Index: f.Index, Term: f.Term,
		WallMs: int64(f.Wall), Stale: f.Stale, HistoryIndex: f.History.Index, HistoryHash: f.History.Hash.String(), Nodes: int64(c.Nodes), Devices: int64(c.Devices),
		Servers: int64(c.Servers), Documents: int64(c.Documents), Jobs: map[string]int64{}, HistorySize: f.HistorySize(), Commands: int32(f.State.Agreed())}
	for phase, n := range c.Jobs {
		m.Jobs[string(phase)] = int64(n)
	}
	return output.ShowOne(&a.Printer, m, (*sluicev1.SnapshotInfo).GetFile, func(m *sluicev1.SnapshotInfo) {
		l := &output.Lines{Printer: &a.Printer}
		l.Add("file", "%s  %d bytes, whole", m.GetFile(), m.GetSize())
		l.Add("sha256", "%s", m.GetSha256())
		l.Add("cluster", "%s, by %s %s", m.GetCluster(), m.GetServer(), m.GetVersion())
		l.Add("taken", "%s at log index %d in term %d", a.Time(m.GetWallMs()), m.GetIndex(), m.GetTerm())
		if m.GetStale() {
			l.Add("warning", "no server led: changes that other servers had acknowledged may be missing")
		}
		within := "not in it"
		if m.GetHistorySize() > 0 {
			within = fmt.Sprintf("in it, %d bytes", m.GetHistorySize())
		}
		l.Add("history", "up to entry %d, %s; %s", m.GetHistoryIndex(), m.GetHistoryHash(), within)
		l.Add("fleet", "%s, %s", display.Count(m.GetNodes(), "node"), display.Count(m.GetDevices(), "device"))
		l.Add("jobs", "%s", describeJobCounts(m.GetJobs()))
		l.Add("policy", "%s", display.Count(m.GetDocuments(), "document"))
		l.Print()
	})
}

func describeJobCounts(jobs map[string]int64) string {
	var words []string
	for phase, n := range jobs {
		words = append(words, fmt.Sprintf("%d %s", n, phase))
	}
	slices.Sort(words)
	return display.OrUnknown(strings.Join(words, ", "))
}

func snapshotRestoreCommand(a *command.App) *cobra.Command {
	var o scheduler.Restore
	cmd := &cobra.Command{
		Use:   "restore FILE --data-dir DIR",
		Short: "Make the data directory of a lone server that begins a new cluster",
		Long: "Create the data directory of a lone server from a backup. No server needs to run.\n" +
			"The next start begins a new cluster of one, and other servers then join with empty\n" +
			"directories. The old servers must never run again.\n\n" +
			"The cluster starts frozen. Every node is unknown until it registers. Running work\n" +
			"is stopped, and jobs are queued again. Thaw the cluster when the nodes are back,\n" +
			"or when the longest lease of a job has passed. Changes after the backup are lost.\n" +
			"Job ids continue far beyond the last one.\n\n" +
			"Put the old cluster's ca directory into DIR first, or every node must enrol again.\n" +
			"Tokens and nodes that were revoked after the backup stay revoked, if that ca\n" +
			"directory records them.\n\n" +
			"If DIR belongs to this machine's server, that server's settings give the name and\n" +
			"address, and the cluster's own etcd is recreated.",
		Args: command.Arguments("FILE"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if o.Dir == "" {
				return cli.Usagef("%s: --data-dir is missing", cmd.CommandPath()).Hint("%s", cmd.UseLine())
			}
			f, err := backup.Open(args[0])
			if err != nil {
				return err
			}
			var machine setup.Machine
			in, installed := installedServer(machine, o.Dir)
			if installed {
				if !cmd.Flags().Changed("id") {
					o.ID = in.ID
				}
				if !cmd.Flags().Changed("raft") {
					o.Raft = in.Raft
				}
				if o.ID != in.ID {
					return cli.Usagef("--id is %s, and %s calls this server %s", cli.Clean(o.ID), setup.ServerSettings, in.ID)
				}
				o.CADir, o.EtcdLater = cmp.Or(o.CADir, in.CADir), in.Etcd && len(o.Etcd.Endpoints) == 0
			}
			if !workload.ValidName(o.ID) {
				return cli.Usagef("--id %q is not a name of a-z, 0-9 and hyphen", o.ID)
			}
			o.Etcd.Password = a.Env("SLUICE_ETCD_PASSWORD")
			r, err := o.Restore(cmd.Context(), f)
			if err != nil {
				return err
			}
			return finishRestore(a, o, r, machine, in, installed, func(m *sluicev1.SnapshotRestored) {
				policy := display.Count(m.GetDocuments(), "document") + " written to etcd"
				if o.EtcdLater {
					policy = "the server brings the policy into etcd"
				}
				fmt.Fprintf(a.Out, "restored entry %d into %s, as entry %d of a new cluster; %s\n", m.GetFrom(), m.GetDirectory(), m.GetIndex(), policy)
			})
		},
	}
	f := cmd.Flags()
	f.StringVar(&o.ID, "id", "s1", "name of the server")
	f.StringVar(&o.Dir, "data-dir", "", "data directory to create; it may contain only ca")
	f.StringVar(&o.CADir, "ca-dir", "", "directory of the cluster's authority; default <data-dir>/ca")
	f.StringVar(&o.Raft, "raft", "127.0.0.1:7071", "address by which other servers will reach its Raft")
	f.StringSliceVar(&o.Etcd.Endpoints, "etcd-endpoints", nil, "etcd that the server will use; default the embedded one")
	f.StringVar(&o.Etcd.CACert, "etcd-cacert", "", "CA certificate of etcd")
	f.StringVar(&o.Etcd.Cert, "etcd-cert", "", "client certificate for etcd")
	f.StringVar(&o.Etcd.Key, "etcd-key", "", "key of the client certificate for etcd")
	f.StringVar(&o.Etcd.Username, "etcd-username", "", "user of etcd; the password comes from SLUICE_ETCD_PASSWORD")
	return cmd
}
