package main

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/sluice-project/sluice/proto/sluicev1"
)

func clusterRaiseVerb(a *app) *cobra.Command {
	var yes, without bool
	cmd := &cobra.Command{
		Use:   "raise",
		Short: "End an upgrade: enable the new version's features, with no way back to the old version",
		Long: "End an upgrade, and enable the features of the new version. Before this command,\n" +
			"servers can return to the old version one by one. Afterwards the only way back is\n" +
			"to restore a backup.\n\n" +
			"The command is refused while a server is older or unreachable. It is also refused\n" +
			"while the newest backup lacks the last change to policy, tokens, secrets, servers\n" +
			"or books. There is no hurry: all older features work without it.",
		Args: arguments(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			m, err := a.members(cmd.Context())
			if err != nil {
				return err
			}
			c, err := a.agreed(cmd.Context(), yes || m.GetCommandsReady() <= m.GetCommands(), fmt.Sprintf("Use commands of version %d? The program before cannot come back then.", m.GetCommandsReady()))
			if err != nil {
				return err
			}
			defer c.Close()
			r, err := c.RaiseCommands(cmd.Context(), &sluicev1.RaiseCommandsRequest{WithoutBackup: without})
			if err != nil {
				return err
			}
			return showOne(a, r, func(r *sluicev1.RaiseCommandsResponse) string { return fmt.Sprint(r.GetTo()) }, func(r *sluicev1.RaiseCommandsResponse) {
				if r.GetFrom() == r.GetTo() {
					fmt.Fprintf(a.out, "the cluster uses version %d of the commands already, the newest that its servers read\n", r.GetTo())
					return
				}
				fmt.Fprintf(a.out, "the cluster uses version %d of the commands, after %d\n", r.GetTo(), r.GetFrom())
				if r.GetBackupMs() > 0 {
					fmt.Fprintf(a.out, "the way back is the backup of %s, restored with the program before\n", a.at(r.GetBackupMs()))
				}
			})
		},
	}
	cmd.Flags().BoolVarP(&yes, "yes", "y", false, "do not ask")
	cmd.Flags().BoolVar(&without, "without-backup", false, "raise even without an up-to-date backup")
	return cmd
}

// unraised says that an upgrade is not ended, and what ends it; empty where it is.
func unraised(m *sluicev1.GetMembersResponse) (text, next string) {
	newest := int32(0)
	for _, s := range m.GetMembers() {
		newest = max(newest, s.GetCommands())
	}
	switch {
	case m.GetCommands() == 0 || newest <= m.GetCommands(): // 0: an older server answers
		return "", ""
	case m.GetCommandsReady() > m.GetCommands():
		return fmt.Sprintf("at version %d, though all servers read %d: new features wait, and the old version can come back", m.GetCommands(), m.GetCommandsReady()),
			"sluice cluster snapshot save FILE, then sluice cluster raise"
	}
	return fmt.Sprintf("at version %d, and some servers read %d", m.GetCommands(), newest), "upgrade the others: sluice cluster members -o wide"
}
