package payouts

import (
	"slices"
	"strings"

	"github.com/sluice-project/sluice/scheduler/format/tabular"
	"github.com/sluice-project/sluice/scheduler/model/ledger"
)

// knownPayer holds facts about the exports of one pool or wallet that its columns do not state. They come from
// its documentation, or from other importers.
type knownPayer struct {
	source tabular.Publisher
	// amounts names the columns that add up to the earnings. time names the column that dates a payment, and
	// fee names the column with the pool's fee.
	amounts               []string
	time, paidStatus, fee string // paidStatus is the numeric status of a paid row.
	// kind is the kind of its mined coins. payoutFee names the column with a fee that is charged beside a payout.
	kind, payoutFee string
}

var knownPayers = []knownPayer{
	{source: tabular.Publisher{Name: "F2Pool", Signature: []string{"|date|", "|amount|", "|address|", "|status|", "|txid|"}, Zone: "UTC"}},
	{source: tabular.Publisher{Name: "AntPool", Signature: []string{"|ppsamount|", "|pplnsamount|", "|fppsblockamount|", "|fppsfeeamount|"}},
		amounts: []string{"ppsAmount", "pplnsAmount", "soloAmount", "ppappsAmount", "ppapplnsAmount", "fppsBlockAmount", "fppsFeeAmount"}, kind: ledger.Credited},
	{source: tabular.Publisher{Name: "Binance Pool", Signature: []string{"|profitamount|", "|coinname|", "|dayhashrate|", "|status|"}}, amounts: []string{"profitAmount"}, paidStatus: "2"},
	{source: tabular.Publisher{Name: "Foundry USA Pool", Signature: []string{"|totalamount|", "|ppsbaseamount|", "|txfeerewardamount|"}}, amounts: []string{"totalAmount"}, time: "startTime", fee: "poolFeeAmount", kind: ledger.Credited},
	{source: tabular.Publisher{Name: "Braiins Pool", Signature: []string{"|amount_sats|", "|resolved_at_ts|"}}, amounts: []string{"amount_sats"}, time: "resolved_at_ts",
		kind: ledger.Paid, payoutFee: "fee_sats"},
	{source: tabular.Publisher{Name: "NiceHash", Signature: []string{"|date time|", "|purpose|", "|amount (btc)|"}}, kind: ledger.Credited},
	{source: tabular.Publisher{Name: "Luxor", Signature: []string{"|transaction_category|", "|currency_amount|"}}, kind: ledger.Credited},
	{source: tabular.Publisher{Name: "Electrum", Signature: []string{"|oc_transaction_hash|", "|amount_chain_bc|"}}, amounts: []string{"amount_chain_bc", "amount_lightning_bc"}},
	{source: tabular.Publisher{Name: "Ocean", Signature: []string{"|share log %|", "|earnings (btc)|", "|pool fees (btc)|"}}, amounts: []string{"Earnings (BTC)"}},
}

// detectPayer returns the pool or wallet whose exports have these columns, or an empty knownPayer if none matches.
func detectPayer(columns []string) *knownPayer {
	joined := strings.ToLower("|" + strings.Join(columns, "|") + "|")
	i := slices.IndexFunc(knownPayers, func(p knownPayer) bool {
		return !slices.ContainsFunc(p.source.Signature, func(part string) bool { return !strings.Contains(joined, part) })
	})
	if i < 0 {
		return &knownPayer{}
	}
	return &knownPayers[i]
}

// publisher returns the payer's conventions for times, or nil for an unknown payer.
func (p *knownPayer) publisher() *tabular.Publisher {
	if p.source.Name == "" {
		return nil
	}
	return &p.source
}

// joinPayerTables joins the lists of one known payer, such as its on-chain and Lightning payouts. It returns nil for
// any other lists.
func joinPayerTables(lists []*tabular.Table) *tabular.Table {
	payer := detectPayer(lists[0].Columns)
	if len(lists) < 2 || payer.source.Name == "" || slices.ContainsFunc(lists, func(t *tabular.Table) bool { return detectPayer(t.Columns) != payer }) {
		return nil
	}
	all := *lists[0]
	all.Columns, all.Rows, all.Unordered = slices.Clone(all.Columns), nil, true
	for _, t := range lists {
		joinedIndex := make([]int, len(t.Columns))
		for i, name := range t.Columns {
			joinedIndex[i] = slices.Index(all.Columns, name)
			if joinedIndex[i] < 0 {
				joinedIndex[i], all.Columns = len(all.Columns), append(all.Columns, name)
			}
		}
		for _, cells := range t.Rows {
			row := make([]string, len(all.Columns))
			for i, c := range cells[:min(len(cells), len(joinedIndex))] {
				row[joinedIndex[i]] = c
			}
			all.Rows = append(all.Rows, row)
		}
	}
	return &all
}
