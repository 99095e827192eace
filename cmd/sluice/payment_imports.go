package main

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/books/export"
)

type imported = *sluicev1.PaymentImport

func paymentImports(a *app) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "imports",
		Short: "List the imported files of payments, including undone imports",
		Args:  arguments(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			c, err := a.connect()
			if err != nil {
				return err
			}
			m, err := c.ListImports(cmd.Context(), &sluicev1.ListImportsRequest{})
			if err != nil {
				return err
			}
			return a.importList().show(a, m.GetImports())
		},
	}
	a.addListFlags(cmd)
	return cmd
}

func importedCoins(i imported) string {
	var all []string
	for _, c := range i.GetCoins() {
		all = append(all, export.Coins(c.GetNano())+" "+c.GetCoin())
	}
	return strings.Join(all, ", ")
}

func (a *app) importList() list[imported] {
	text := func(name string, of func(imported) string, wide bool) column[imported] {
		return column[imported]{name: name, head: strings.ToUpper(name), wide: wide, cell: func(i imported) string { return dash(of(i)) }, raw: of}
	}
	when := func(name string, of func(imported) int64, wide bool) column[imported] {
		return column[imported]{name: name, head: strings.ToUpper(name), wide: wide, cell: func(i imported) string { return a.at(of(i)) }, raw: func(i imported) string { return stamp(of(i)) }}
	}
	return list[imported]{noun: "imports", name: imported.GetId, columns: []column[imported]{
		text("id", imported.GetId, false), text("file", imported.GetFile, false),
		{name: "payments", head: "PAYMENTS", num: imported.GetPayments},
		text("coins", importedCoins, false),
		when("first", imported.GetFirstMs, true), when("last", imported.GetLastMs, true),
		text("by", imported.GetBy, false), when("at", imported.GetAtMs, false),
		text("state", func(i imported) string {
			if i.GetUndone() {
				return "taken back"
			}
			return "booked"
		}, false),
		text("undone_by", imported.GetUndoneBy, true), when("undone_at", imported.GetUndoneAtMs, true), text("because", imported.GetBecause, false),
	}}
}

func paymentUndo(a *app) *cobra.Command {
	req := &sluicev1.UndoImportRequest{}
	cmd := &cobra.Command{
		Use:   "undo IMPORT",
		Short: "Take an import back: its payments leave the lists, the values and the exports",
		Long: "Undo an import: its payments leave the lists, the values and the exports. A\n" +
			"payment stays if another import contains it too. sluice payment imports still\n" +
			"lists the import, and you can import its file again.",
		Example: "  sluice payment undo 3f9a1c07d2 --because 'amounts were satoshis'",
		Args:    arguments("IMPORT"),
		RunE: func(cmd *cobra.Command, args []string) error {
			c, err := a.connect()
			if err != nil {
				return err
			}
			req.Id = args[0]
			m, err := c.UndoImport(cmd.Context(), req)
			if err != nil {
				return err
			}
			return showOne(a, m, imported.GetId, func(m imported) {
				fmt.Fprintf(a.out, "import %s of %s is taken back: %s, %s\n", clean(m.GetId()), clean(m.GetFile()), count(m.GetPayments(), "payment"), clean(importedCoins(m)))
				if m.GetStaying() > 0 {
					fmt.Fprintf(a.err, "note: other imports contain %d of them too, and still count\n", m.GetStaying())
				}
			})
		},
	}
	cmd.Flags().StringVar(&req.Because, "because", "", "why, for the record")
	return cmd
}
