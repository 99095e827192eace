package reportcmd

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/cmd/sluice/command"
	"github.com/sluice-project/sluice/cmd/sluice/output"
	"github.com/sluice-project/sluice/proto/client"
	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/store/books/export"
	"github.com/sluice-project/sluice/workload/display"
)

type paymentImport = *sluicev1.PaymentImport

func paymentImportsCommand(a *command.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "imports",
		Short: "List the imported files of payments, including undone imports",
		Args:  command.Arguments(),
		RunE: a.Connected(func(cmd *cobra.Command, _ []string, c *client.Client) error {
			m, err := c.ListImports(cmd.Context(), &sluicev1.ListImportsRequest{})
			if err != nil {
				return err
			}
			return importList(a).Show(&a.Printer, m.GetImports())
		}),
	}
	a.AddListFlags(cmd)
	return cmd
}

func formatImportedCoins(i paymentImport) string {
	var all []string
	for _, c := range i.GetCoins() {
		all = append(all, export.Coins(c.GetNano())+" "+c.GetCoin())
	}
	return strings.Join(all, ", ")
}

func importList(a *command.App) output.List[paymentImport] {
	text := func(name string, of func(paymentImport) string, wide bool) output.Column[paymentImport] {
		return output.Column[paymentImport]{Name: name, Header: strings.ToUpper(name), Wide: wide, Cell: func(i paymentImport) string { return display.OrUnknown(of(i)) }, Raw: of}
	}
	when := func(name string, of func(paymentImport) int64, wide bool) output.Column[paymentImport] {
		return output.Column[paymentImport]{Name: name, Header: strings.ToUpper(name), Wide: wide, Cell: func(i paymentImport) string { return a.Time(of(i)) }, Raw: func(i paymentImport) string { return display.Timestamp(of(i)) }}
	}
	return output.List[paymentImport]{Noun: "imports", Name: paymentImport.GetId, Columns: []output.Column[paymentImport]{
		text("id", paymentImport.GetId, false), text("file", paymentImport.GetFile, false),
		{Name: "payments", Header: "PAYMENTS", Num: paymentImport.GetPayments},
		text("coins", formatImportedCoins, false),
		when("first", paymentImport.GetFirstMs, true), when("last", paymentImport.GetLastMs, true),
		text("by", paymentImport.GetBy, false), when("at", paymentImport.GetAtMs, false),
		text("state", func(i paymentImport) string {
			if i.GetUndone() {
				return "taken back"
			}
			return "booked"
		}, false),
		text("undone_by", paymentImport.GetUndoneBy, true), when("undone_at", paymentImport.GetUndoneAtMs, true), text("because", paymentImport.GetBecause, false),
	}}
}

func paymentUndoCommand(a *command.App) *cobra.Command {
	req := &sluicev1.UndoImportRequest{}
	cmd := &cobra.Command{
		Use:   "undo IMPORT",
		Short: "Undo an import, and remove its payments from reports and exports",
		Long: "Undo an import: its payments leave the lists, the values and the exports. A\n" +
			"payment stays if another import contains it too. sluice payment imports still\n" +
			"lists the import, and you can import its file again.",
		Example: "  sluice payment undo 3f9a1c07d2 --reason 'amounts were satoshis'",
		Args:    command.Arguments("IMPORT"),
		RunE: a.Connected(func(cmd *cobra.Command, args []string, c *client.Client) error {
			req.Id = args[0]
			m, err := c.UndoImport(cmd.Context(), req)
			if err != nil {
				return err
			}
			return output.ShowOne(&a.Printer, m, paymentImport.GetId, func(m paymentImport) {
				fmt.Fprintf(a.Out, "import %s of %s is taken back: %s, %s\n", cli.Clean(m.GetId()), cli.Clean(m.GetFile()), display.Count(m.GetPayments(), "payment"), cli.Clean(formatImportedCoins(m)))
				if m.GetStaying() > 0 {
					fmt.Fprintf(a.Err, "note: other imports contain %d of them too, and still count\n", m.GetStaying())
				}
			})
		}),
	}
	cmd.Flags().StringVar(&req.Because, "because", "", "reason to record in the audit log")
	return cmd
}
