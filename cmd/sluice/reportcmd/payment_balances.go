package reportcmd

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/cmd/sluice/command"
	"github.com/sluice-project/sluice/cmd/sluice/output"
	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/store/books/export"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/display"
)

type poolBalance = *sluicev1.PoolBalance

func paymentBalancesCommand(a *command.App) *cobra.Command {
	req := &sluicev1.ListPaymentsRequest{BalancesOnly: true}
	cmd := &cobra.Command{
		Use:   "balances",
		Short: "Show the credits, payouts, fees and open balance of each pool and coin",
		Long: "Show the account of each pool and coin:\n" +
			"OPENING + CREDITED + OTHER + UNCREDITED - PAID OUT - FEES = CLOSING.\n\n" +
			"OTHER holds referral rewards and deposits. UNCREDITED is the part of the payouts\n" +
			"and fees that no imported credit covers. INCOME is the sum of the tax exports.",
		Example: "  sluice payment balances --from 2026",
		Args:    command.Arguments(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if export.CoinTaxes[a.View.Format] != nil {
				return cli.Usagef("-o %s works only with sluice payment list", a.View.Format)
			}
			c, err := a.Connect()
			if err != nil {
				return err
			}
			m, err := c.ListPayments(cmd.Context(), req)
			if err != nil {
				return err
			}
			if err := checkSettled(m); err != nil {
				return err
			}
			defer printPaymentNotes(a, m.GetNotes())
			return balanceList().Show(&a.Printer, m.GetBalances())
		},
	}
	addPaymentFilters(cmd, req)
	a.AddListFlags(cmd)
	return cmd
}

// checkSettled refuses the answer of an older server, which would look as if there were no income.
func checkSettled(m *sluicev1.ListPaymentsResponse) error {
	if m.GetSettled() {
		return nil
	}
	return workload.Errorf(workload.Conflict, "this server is too old to settle payouts against credits").Hint("upgrade it, or name an upgraded server with --addr")
}

func printPaymentNotes(a *command.App, notes []string) {
	for _, n := range notes {
		fmt.Fprintf(a.Err, "note: %s\n", cli.Clean(n))
	}
}

// unitsColumn returns a column that shows billionths as coins.
func unitsColumn[T any](name string, nano func(T) int64) output.Column[T] {
	text := func(row T) string { return export.Coins(nano(row)) }
	return output.Column[T]{Name: name, Header: strings.ToUpper(strings.ReplaceAll(name, "_", " ")), Num: nano, Cell: text, Raw: text}
}

func balanceList() output.List[poolBalance] {
	poolFee := unitsColumn("pool_fee", poolBalance.GetPoolFeeNano)
	poolFee.Wide = true
	return output.List[poolBalance]{Noun: "balances", Name: poolBalance.GetPool, Columns: []output.Column[poolBalance]{
		{Name: "pool", Header: "POOL", Cell: func(b poolBalance) string { return display.OrUnknown(b.GetPool()) }, Raw: poolBalance.GetPool},
		{Name: "coin", Header: "COIN", Cell: poolBalance.GetCoin},
		unitsColumn("opening", poolBalance.GetOpeningNano),
		unitsColumn("credited", poolBalance.GetCreditedNano),
		unitsColumn("other", poolBalance.GetOtherNano),
		unitsColumn("uncredited", poolBalance.GetUncreditedNano),
		unitsColumn("paid_out", poolBalance.GetPaidOutNano),
		unitsColumn("fees", poolBalance.GetFeeNano),
		unitsColumn("closing", poolBalance.GetClosingNano),
		unitsColumn("income", poolBalance.GetIncomeNano),
		poolFee,
	}}
}
