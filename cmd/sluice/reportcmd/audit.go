package reportcmd

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/encoding/protojson"

	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/cmd/sluice/command"
	"github.com/sluice-project/sluice/cmd/sluice/output"
	"github.com/sluice-project/sluice/proto/client"
	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/display"
)

// AuditCommand returns the command `sluice audit`.
func AuditCommand(a *command.App) *cobra.Command {
	cmd := command.Noun("audit", "List and verify the audit log: who changed what, from where, and why", auditListCommand(a), auditHeadCommand(a), auditVerifyCommand(a))
	cmd.Long = "List and verify the audit log: who changed what, from where, and why.\n\n" +
		"Every change that a user makes to policy, jobs, devices, nodes, tokens and\n" +
		"secrets has one entry. The entries come from the cluster's history, which every\n" +
		"server keeps. A chain of hashes links its entries, so that tampering can be\n" +
		"detected."
	return a.WithClientFlags(cmd)
}

func auditListCommand(a *command.App) *cobra.Command {
	req := &sluicev1.ListAuditRequest{}
	var from, to string
	cmd := &cobra.Command{
		Use:     "list [OBJECT]",
		Aliases: []string{"ls"},
		Short:   "List the changes that users have made, the newest first",
		Long: "List the changes that users have made, the newest first.\n\n" +
			"OBJECT is a name such as job/31, node/n07, token/bob, secret/hf-token or\n" +
			"Target/ai-share, or a kind alone, such as job. --from and --to take a day, a\n" +
			"timestamp or a time ago: 2026-11-03, 2026-11-03T14:00:00Z or 24h.",
		Example: "  sluice audit list --from 24h\n  sluice audit list Wallet --person alice -o csv",
		Args:    cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) > 0 {
				req.Object = args[0]
			}
			var err error
			if req.FromMs, req.ToMs, err = a.ParsePeriod(from, to, a.Now()); err != nil {
				return err
			}
			c, err := a.Connect()
			if err != nil {
				return err
			}
			m, err := c.ListAudit(cmd.Context(), req)
			if err != nil {
				return err
			}
			if err := changeList(a).Show(&a.Printer, m.GetChanges()); err != nil {
				return err
			}
			if m.GetNext() != "" {
				fmt.Fprintf(a.Err, "there are more: --limit %d\n", max(2*len(m.GetChanges()), 1))
			}
			if m.GetPartial() {
				fmt.Fprintln(a.Err, "older changes are still being read from the history, or were lost with it in a restore")
			}
			return nil
		},
	}
	f := cmd.Flags()
	f.StringVar(&req.Actor, "person", "", "author of the change: a user, node/NAME or server/NAME")
	f.StringVar(&req.Tenant, "tenant", "", "only the jobs, services, secrets, tokens and documents of this tenant")
	f.StringVar(&from, "from", "", "only changes since this day or time")
	f.StringVar(&to, "to", "", "only changes up to and including this day or time")
	f.Int64Var(&req.Limit, "limit", 100, "maximum number of entries")
	a.AddListFlags(cmd)
	return cmd
}

func changeList(a *command.App) output.List[*sluicev1.Change] {
	type change = *sluicev1.Change
	return output.List[change]{
		Noun: "changes",
		Name: change.GetId,
		Columns: []output.Column[change]{
			{Name: "time", Header: "TIME", Cell: func(c change) string { return a.Time(c.GetAtMs()) }, Raw: func(c change) string { return display.Timestamp(c.GetAtMs()) }},
			{Name: "person", Header: "PERSON", Cell: func(c change) string { return display.OrUnknown(c.GetActor()) }, Raw: change.GetActor},
			{Name: "what", Header: "WHAT", Cell: change.GetWhat},
			{Name: "object", Header: "OBJECT", Cell: change.GetObject},
			{Name: "change", Header: "CHANGE", Cell: func(c change) string { return display.OrUnknown(truncate(describeChange(c))) }, Raw: describeChange},
			{Name: "why", Header: "WHY", Cell: func(c change) string { return display.OrUnknown(c.GetWhy()) }, Raw: change.GetWhy},
			{Name: "address", Header: "FROM", Wide: true, Cell: func(c change) string { return display.OrUnknown(c.GetFrom()) }, Raw: change.GetFrom},
			{Name: "client", Header: "WITH", Wide: true, Cell: func(c change) string { return display.OrUnknown(c.GetClient()) }, Raw: change.GetClient},
			{Name: "id", Header: "ID", Wide: true, Cell: change.GetId},
			{Name: "earned", Header: "EARNED /h", Wide: true, Cell: func(c change) string { return display.OrUnknown(describeEarned(c.GetOutcome())) }, Raw: func(c change) string { return describeEarned(c.GetOutcome()) }},
		},
	}
}

// describeChange describes the values before and after a change.
func describeChange(c *sluicev1.Change) string {
	var parts []string
	for _, f := range c.GetFields() {
		switch {
		case f.GetBefore() == "":
			parts = append(parts, strings.TrimSpace(f.GetName()+" "+f.GetAfter()))
		case f.GetAfter() == "" && c.GetWhat() != "changed":
			parts = append(parts, f.GetName()+" "+f.GetBefore())
		default:
			parts = append(parts, f.GetName()+" "+f.GetBefore()+" -> "+cmp.Or(f.GetAfter(), "none"))
		}
	}
	return strings.Join(parts, ", ")
}

// describeEarned describes what the fleet earned per hour before and after a policy change.
func describeEarned(o *sluicev1.Outcome) string {
	if o.GetHours() == 0 {
		return ""
	}
	return workload.Decimal(o.GetBeforeMicroPerHour(), 2) + " -> " + workload.Decimal(o.GetAfterMicroPerHour(), 2) + " " + o.GetCurrency()
}

// truncate shortens a text to fit a table.
func truncate(s string) string {
	const maxRunes = 72
	if r := []rune(s); len(r) > maxRunes {
		return string(r[:maxRunes-3]) + "..."
	}
	return s
}

func auditHeadCommand(a *command.App) *cobra.Command {
	return &cobra.Command{
		Use:   "head",
		Short: "Print the signed hash of the newest history entry, to detect tampering later",
		Long: "Print the signed head of the history, which names the newest entry by its hash.\n" +
			"Keep it outside the cluster. `sluice audit verify --head FILE` later proves that\n" +
			"no earlier entry was altered or removed, even by the servers' administrators. A\n" +
			"server runs that check, so its program must be unmodified.",
		Example: "  sluice audit head > head-$(date +%F).json",
		Args:    command.Arguments(),
		RunE: a.Connected(func(cmd *cobra.Command, _ []string, c *client.Client) error {
			m, err := c.GetAuditHead(cmd.Context(), &sluicev1.GetAuditHeadRequest{})
			if err != nil {
				return err
			}
			_, err = a.Out.Write(append(wire.JSON(m), '\n'))
			return err
		}),
	}
}

func auditVerifyCommand(a *command.App) *cobra.Command {
	var file string
	cmd := &cobra.Command{
		Use:   "verify",
		Short: "Recompute all changes from the history, and check its chain of hashes",
		Long: "Recompute all changes from the history, and check its chain of hashes. With\n" +
			"--head the history must also contain the entry that \"sluice audit head\" signed.",
		Example: "  sluice audit verify --head head-2026-11-03.json",
		Args:    command.Arguments(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			req := &sluicev1.VerifyAuditRequest{}
			if file != "" {
				var err error
				if req.Head, err = readSignedAuditHead(file); err != nil {
					return err
				}
			}
			a.ExtendTimeout(cmd, verifyTimeout)
			c, err := a.Connect()
			if err != nil {
				return err
			}
			progress := a.Progress("Verifying the audit trail")
			v, err := c.VerifyAudit(cmd.Context(), req)
			progress.Stop()
			if err != nil {
				return err
			}
			if err := output.ShowOne(&a.Printer, v, func(v *sluicev1.AuditVerification) string { return v.GetHead().GetHash() }, func(v *sluicev1.AuditVerification) { showAuditVerification(a, v, req.GetHead()) }); err != nil {
				return err
			}
			if !v.GetOk() {
				return &cli.Exit{Code: cli.ExitFailed, Err: errors.New("the history was altered: " + v.GetText())}
			}
			return nil
		},
	}
	cmd.Flags().StringVar(&file, "head", "", "file with a head saved by sluice audit head")
	return cmd
}

// maxHeadSize is far larger than any signed head of the audit log.
const maxHeadSize = 64 << 10

func readSignedAuditHead(file string) (*sluicev1.AuditHead, error) {
	f, err := os.Open(file)
	if err != nil {
		return nil, &cli.Exit{Code: cli.ExitUsage, Err: workload.Errorf(workload.Invalid, "--head: %w", err)}
	}
	defer f.Close()
	data, err := io.ReadAll(io.LimitReader(f, maxHeadSize))
	if err != nil {
		return nil, err
	}
	m := &sluicev1.AuditHead{}
	if err := protojson.Unmarshal(data, m); err != nil || m.GetSignature() == "" {
		return nil, cli.Usagef("--head: %s contains no signed head", file).Hint("sluice audit head > %s", file)
	}
	return m, nil
}

func showAuditVerification(a *command.App, v *sluicev1.AuditVerification, savedHead *sluicev1.AuditHead) {
	l := &output.Lines{Printer: &a.Printer}
	if !v.GetOk() {
		l.Add("history", "%s", "IS NOT WHAT IT WAS")
		l.Add("note", "%s", v.GetText())
		l.Print()
		return
	}
	l.Add("history", "%s", "whole and unaltered")
	l.Add("entries", "%d, up to log index %d", v.GetEntries(), v.GetHead().GetLogIndex())
	l.Add("changes", "%d of people", v.GetChanges())
	if savedHead != nil {
		l.Add("holds", "entry %d, signed %s by %s", savedHead.GetLogIndex(), a.Time(savedHead.GetAtMs()), savedHead.GetServer())
	}
	l.Add("head", "%s", v.GetHead().GetHash())
	l.Print()
}
