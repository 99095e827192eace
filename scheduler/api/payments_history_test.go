package api

import (
	"flag"
	"fmt"
	"maps"
	"math/big"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/store/books/export"
	"github.com/sluice-project/sluice/test/testenv"
)

var payoutHistories = flag.Int("payout-histories", 8, "how many histories TestExportedIncomeIsTheCoinsEarned plays")

const historyDays = 40

// historyTime returns a minute of a history, which spans the turn of a year.
func historyTime(day, minute int) time.Time {
	return time.Date(2025, 12, 10+day, 0, minute, 0, 0, time.UTC)
}

// exportFile is all that a pool or a wallet can export.
type exportFile struct {
	header, pool, wallet, coin string
	days                       [historyDays]string
}

// add appends a row. The format's first verb takes the time, and each int64 is an amount in satoshis.
func (f *exportFile) add(day, minute int, format string, values ...any) {
	cells := []any{historyTime(day, minute).Format(time.DateTime)}
	for _, v := range values {
		if sats, ok := v.(int64); ok {
			v = big.NewRat(sats, 1e8).FloatString(8)
		}
		cells = append(cells, v)
	}
	f.days[day] += fmt.Sprintf(format+"\n", cells...)
}

// payoutHistory simulates pools and wallets. It records the truth as it goes, and uses no code of the product.
type payoutHistory struct {
	*rand.Rand
	policy string
	files  []*exportFile
	earned [historyDays]map[string]int64 // It holds each day's income by coin.
	held   [historyDays]map[string]int64 // It holds each day's closing balance by pool.
}

func newPayoutHistory(seed int) *payoutHistory {
	h := &payoutHistory{Rand: rand.New(rand.NewPCG(uint64(seed), 1))}
	for day := range historyDays {
		h.earned[day], h.held[day] = map[string]int64{}, map[string]int64{}
	}
	for _, coin := range []string{"BTC", "BCH"} {
		cold := h.addWallet(coin)
		for range 1 + h.IntN(2) {
			wallet, pools := h.addWallet(coin), 1+h.IntN(2)
			for range pools {
				h.addPool(wallet, cold, pools > 1)
			}
		}
	}
	return h
}

func (h *payoutHistory) addWallet(coin string) *exportFile {
	f := &exportFile{header: "Date,Type,Amount,Txid", wallet: fmt.Sprint("w", len(h.policy)), coin: coin}
	h.policy += fmt.Sprintf("---\n{kind: Wallet, name: %s, coin: %s, address: bc1q%[1]s}\n", f.wallet, coin)
	h.files = append(h.files, f)
	return f
}

func (h *payoutHistory) hash() string { return fmt.Sprintf("ab%062x", h.Uint64()) }

// These are the files that a simulated pool offers.
const (
	statementWithoutTx = iota
	statementWithTx
	earningsAndPayouts
	earningsOnly
	payoutsOnly
	poolShapes
)

// addPool plays all days of a pool that pays a wallet. shared says that another pool pays it too.
func (h *payoutHistory) addPool(wallet, cold *exportFile, shared bool) {
	name, coin, shape := fmt.Sprint("p", len(h.policy)), wallet.coin, h.IntN(poolShapes)
	h.policy += fmt.Sprintf("---\n{kind: Pool, name: %s, coin: %s, endpoints: ['stratum+tcp://127.0.0.1:1'], scheme: FPPS, fee: 2%%, wallet: %s}\n", name, coin, wallet.wallet)
	credits, payouts := &exportFile{pool: name}, &exportFile{pool: name, header: "Date,Amount,Address,Status,TXID"}
	h.files = append(h.files, credits, payouts)
	var balance int64
	for day := range historyDays {
		mined, reward := 100_000+h.Int64N(5_000_000), h.Int64N(2)*h.Int64N(9000)
		if shape == payoutsOnly {
			reward = 0
		} else {
			h.writeCredit(credits, shape, coin, day, mined, reward)
			h.earned[day][coin] += mined
		}
		balance += mined + reward
		if h.IntN(5) == 0 && day < historyDays-1 {
			amount, tx := balance, h.hash()
			// Nothing could link a partial payout with its pool, if only a shared wallet lists it.
			if h.IntN(2) == 0 && (!shared || shape != earningsOnly) {
				amount -= h.Int64N(balance / 2)
			}
			balance -= amount
			h.payOut(credits, payouts, wallet, shape, day, amount, tx)
			if h.IntN(4) == 0 {
				h.transfer(wallet, cold, day+1, amount/3)
			}
		}
		if shape != payoutsOnly && balance > 0 {
			h.held[day][name] = balance
		}
	}
}

func (h *payoutHistory) writeCredit(f *exportFile, shape int, coin string, day int, mined, reward int64) {
	switch shape {
	case statementWithoutTx:
		f.header = "Date time,Purpose,Amount (" + coin + ")"
		f.add(day, 0, "%s,Hashpower mining,%s", mined+mined/49)
		f.add(day, 0, "%s,Hashpower mining fee,%s", -mined/49)
		f.add(day, 5, "%s,Referral reward,%s", reward)
	case statementWithTx:
		f.header = "date_time,transaction_category,currency_amount,transaction_id,transaction_type"
		f.add(day, 0, "%s,Miner Revenue,%s,,credit", mined)
		f.add(day, 5, "%s,Mining Referral Commission,%s,,credit", reward)
	default:
		f.header = "date,total_reward,mining_reward,referral_reward"
		f.add(day, 0, "%.10s,%s,%s,%s", mined+reward, mined, reward)
	}
}

func (h *payoutHistory) payOut(credits, payouts, wallet *exportFile, shape, day int, amount int64, tx string) {
	fee, arrivalDay := h.Int64N(1000), day
	switch shape {
	case statementWithoutTx:
		stated := fee * h.Int64N(2) // The fee has a row of its own, or is only missing on arrival.
		credits.add(day, 540, "%s,Withdrawal complete,%s", stated-amount)
		credits.add(day, 540, "%s,Withdrawal fee,%s", -stated)
		amount -= fee
		arrivalDay += h.IntN(2)
	case statementWithTx:
		credits.add(day, 540, "%s,Payment,%s,%s,debit", amount-fee, tx)
		credits.add(day, 540, "%s,Transaction Fee,%s,%s,debit", fee, tx)
		amount -= fee
		arrivalDay += h.IntN(2)
	case earningsAndPayouts, payoutsOnly:
		payouts.add(day, 0, "%.10s,%s,bc1q%s,Paid,%s", amount, wallet.wallet, tx)
	}
	if shape == payoutsOnly {
		h.earned[day][wallet.coin] += amount
	}
	wallet.add(arrivalDay, 545+h.IntN(200), "%s,Received with,%s,%s", amount, tx)
}

func (h *payoutHistory) transfer(from, to *exportFile, day int, amount int64) {
	tx := h.hash()
	from.add(day, 1000, "%s,Sent to,%s,%s", -amount-h.Int64N(100), []string{tx, ""}[h.IntN(2)])
	to.add(day, 1020, "%s,Received with,%s,%s", amount, tx)
}

// exports cuts each source into two overlapping files, and shuffles all of them.
func (h *payoutHistory) exports() (all []*sluicev1.ImportPaymentsRequest) {
	for _, f := range h.files {
		cut := 5 + h.IntN(historyDays-10)
		for _, days := range [][]string{f.days[:cut+h.IntN(5)], f.days[cut-1:]} {
			rows := slices.Sorted(strings.Lines(strings.Join(days, "")))
			if h.IntN(2) == 0 {
				slices.Reverse(rows)
			}
			text := strings.Join(rows, "")
			if text != "" {
				all = append(all, &sluicev1.ImportPaymentsRequest{File: fmt.Sprint(len(all), ".csv"), Text: f.header + "\n" + text, Pool: f.pool, Wallet: f.wallet, Coin: f.coin, Zone: "UTC"})
			}
		}
	}
	h.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	return all
}

// importAll imports every file. It undoes some imports and repeats them later, and undoes a stranger's file.
func (h *payoutHistory) importAll(t *testing.T, op sluicev1.OperatorServer) {
	book := func(req *sluicev1.ImportPaymentsRequest) string {
		m, err := op.ImportPayments(t.Context(), req)
		if err != nil {
			t.Fatalf("got %s, want an import of\n%s", refusal(err), req.GetText())
		}
		return m.GetImportId()
	}
	undo := func(id string) {
		if _, err := op.UndoImport(t.Context(), &sluicev1.UndoImportRequest{Id: id}); err != nil {
			t.Fatal(err)
		}
	}
	wrong := book(&sluicev1.ImportPaymentsRequest{Text: "time,amount,txid\n2025-12-30T12:00Z,7.5,ff\n", Pool: h.files[2].pool})
	for queue := h.exports(); len(queue) > 0; queue = queue[1:] {
		if id := book(queue[0]); id != "" && h.IntN(6) == 0 {
			undo(id)
			queue = append(queue, queue[0])
		}
	}
	undo(wrong)
}

// checkPeriod compares the exports and balances of some days with the truth.
func (h *payoutHistory) checkPeriod(t *testing.T, op sluicev1.OperatorServer, first, last int) {
	m, err := op.ListPayments(t.Context(), &sluicev1.ListPaymentsRequest{From: historyTime(first, 0).Format(time.DateOnly), To: historyTime(last, 0).Format(time.DateOnly)})
	if err != nil {
		t.Fatal(err)
	}
	want := map[string]int64{}
	for _, day := range h.earned[first : last+1] {
		for coin, sats := range day {
			want[coin] += sats
		}
	}
	for name, form := range export.CoinTaxes {
		got := map[string]int64{}
		for _, row := range form.Rows(m.GetPayments())[1:] {
			coins, _ := new(big.Rat).SetString(row[1].Text)
			got[row[2].Text] += coins.Mul(coins, big.NewRat(1e8, 1)).Num().Int64()
		}
		if !maps.Equal(got, want) {
			t.Errorf("days %d to %d: %s has %v, want %v", first, last, name, got, want)
		}
	}
	held := map[string]int64{}
	for _, b := range m.GetBalances() {
		if sum := b.OpeningNano + b.CreditedNano + b.OtherNano + b.UncreditedNano - b.PaidOutNano - b.FeeNano; sum != b.ClosingNano {
			t.Errorf("%v adds up to %d, want its closing balance", b, sum)
		}
		if b.ClosingNano != 0 {
			held[b.Pool] = b.ClosingNano / 10
		}
	}
	if !maps.Equal(held, h.held[last]) {
		t.Errorf("day %d: the pools hold %v, want %v", last, held, h.held[last])
	}
}

func TestExportedIncomeIsTheCoinsEarned(t *testing.T) {
	for seed := range testenv.Size(1, *payoutHistories) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			h := newPayoutHistory(seed)
			op := withBooksAndPolicy(t, state.SchemaVersion, h.policy)
			h.importAll(t, op)
			h.checkPeriod(t, op, 0, historyDays-1)
			for first := 0; first < historyDays; {
				last := min(first+h.IntN(15), historyDays-1)
				h.checkPeriod(t, op, first, last)
				first = last + 1
			}
		})
	}
}
