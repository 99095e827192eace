package export

import (
	"cmp"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/format/sheet"
	"github.com/sluice-project/sluice/workload"
)

type lot = *sluicev1.Payment

// CoinTax is the file that one program for taxes on coins imports.
type CoinTax struct {
	heads []string
	row   func(lot) []string
}

// CoinTaxes are the known programs, by name.
var CoinTaxes = map[string]*CoinTax{
	"koinly": {[]string{"Koinly Date", "Amount", "Currency", "Label", "TxHash"}, func(l lot) []string {
		return []string{workload.Instant(l.GetAtMs()).Time().UTC().Format("2006-01-02 15:04 UTC"), Coins(l.GetIncomeNano()), l.GetCoin(), "mining", l.GetTx()}
	}},
	"cointracking": {[]string{"Type", "Buy Amount", "Buy Currency", "Sell Amount", "Sell Currency", "Fee", "Fee Currency", "Exchange", "Trade-Group", "Comment", "Date"}, func(l lot) []string {
		return []string{"Mining", Coins(l.GetIncomeNano()), l.GetCoin(), "", "", "", "", cmp.Or(l.GetWallet(), l.GetPool()), l.GetEntity(), l.GetTx(), workload.Instant(l.GetAtMs()).Time().UTC().Format("2006-01-02 15:04:05")}
	}},
}

// Rows returns the header and a line for each payment with mining income.
func (c *CoinTax) Rows(payments []*sluicev1.Payment) [][]sheet.Cell {
	rows := [][]sheet.Cell{sheet.Row(c.heads...)}
	for _, l := range payments {
		if l.GetIncomeNano() == 0 {
			continue
		}
		row := sheet.Row(c.row(l)...)
		for i := range row {
			row[i].Number = row[i].Text == Coins(l.GetIncomeNano())
		}
		rows = append(rows, row)
	}
	return rows
}
