package payouts

import (
	"strings"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/ledger"
)

// The cases are exports of exchanges, custodians and wallets, with the columns that other importers expect.
func TestOnlyMinedCoinsAreIncome(t *testing.T) {
	const one = "2026-11-13T08:00 BTC 31000000 paid"
	hash := strings.Repeat("ab", 32)
	utc := ReadOptions{Zone: "UTC"}
	const withdrawals = "Date(UTC),Coin,Network,Amount,TransactionFee,Address,TXID,Status\n2026-11-13 08:00:00,BTC,BTC,0.031,0.0002,bc1q,t1,Completed\n"
	const odd = "time,type,coin,amount\n2026-11-13T08:00Z,Deposit,BTC,0.031\n2026-11-14T08:00Z,Zap,BTC,1\n"
	for name, c := range map[string]struct {
		text string
		ask  ReadOptions
		want string // It holds all payments, or a part of the question.
	}{
		"Binance": {"User_ID,UTC_Time,Account,Operation,Coin,Change,Remark\n1,2026-11-13 08:00:00,Spot,Deposit,BTC,0.031,\n1,2026-11-14 08:00:00,Spot,Transaction Revenue,USDT,90,\n" +
			"1,2026-11-14 08:00:00,Spot,Transaction Buy,BTC,0.5,\n1,2026-11-15 08:00:00,Pool,Pool Distribution,BTC,0.002,\n1,2026-11-16 08:00:00,Spot,Transfer Between Main Account And Mining Account,BTC,0.002,\n" +
			"1,2026-11-17 08:00:00,Earn,Simple Earn Flexible Interest,BTC,0.0001,\n1,2026-11-17 08:00:00,Spot,Fiat Deposit,EUR,50,\n", ReadOptions{}, one + " Spot\n2026-11-15T08:00 BTC 2000000 paid Pool"},
		"Coinbase": {"Timestamp,Transaction Type,Asset,Quantity Transacted,Price Currency,Price at Transaction,Notes\n2026-11-13 08:00:00 UTC,Receive,BTC,0.031,USD,$9,Received from an external account\n" +
			"2026-11-14 08:00:00 UTC,Send,BTC,0.02,USD,$9,\n2026-11-15 08:00:00 UTC,Deposit,USD,1000,USD,$1,\n2026-11-16 08:00:00 UTC,Pro Deposit,BTC,1,USD,$9,\n2026-11-16 08:00:00 UTC,Receive,USDC,5,USD,$1,\n", ReadOptions{}, one},
		"Coinbase Prime": {"activity id,final status,activity title,activity type,asset,amount,initiated time\na,Completed,Deposit,deposit,BTC,0.031,2026-11-13T08:00:00Z\n" +
			"b,Cancelled,Deposit,deposit,BTC,0.4,2026-11-14T08:00:00Z\nc,Completed,Withdrawal,withdrawal,BTC,0.2,2026-11-15T08:00:00Z\nd,Completed,Internal Transfer,internal transfer,BTC,0.2,2026-11-15T09:00:00Z\n", ReadOptions{}, one},
		"Bitfinex": {"#,DESCRIPTION,CURRENCY,AMOUNT,BALANCE,DATE,WALLET\n1,Deposit (BITCOIN) #11 on wallet exchange,BTC,0.031,0.031,13-11-26 08:00:00,exchange\n" +
			"2,Exchange 0.02 BTC for USD @ 9 on wallet exchange,BTC,0.02,0.05,14-11-26 08:00:00,exchange\n3,Transfer of 1 BTC from wallet Trading to Exchange on wallet exchange,BTC,1,1,14-11-26 09:00:00,exchange\n",
			ReadOptions{Zone: "UTC", Dates: "day-first"}, one},
		"KuCoin":                 {"UID,Account Type,Currency,Side,Amount,Fee,Time(UTC),Type\n1,main,BTC,Deposit,0.031,0,2026-11-13 08:00:00,Deposit\n1,main,BTC,Deposit,0.5,0,2026-11-14 08:00:00,Spot Trading\n", ReadOptions{}, one},
		"Crypto.com":             {"Timestamp (UTC),Transaction Description,Currency,Amount,Native Amount,Transaction Kind\n2026-11-13 08:00:00,BTC Deposit,BTC,0.031,9,crypto_deposit\n2026-11-14 08:00:00,Buy BTC,BTC,0.5,9,crypto_purchase\n", ReadOptions{}, one},
		"a trade in two columns": {"Date,Sent Amount,Sent Currency,Received Amount,Received Currency,TxHash\n2026-11-13 08:00,,,0.031,BTC,t1\n2026-11-14 08:00,900,USD,0.01,BTC,t2\n2026-11-15 08:00,0.01,BTC,,,t3\n", utc, one + "  t1"},
		"a flag":                 {"Date,Currency,Amount,Canceled,TxId\n2026-11-13 08:00,BTC,0.031,false,t1\n2026-11-14 08:00,BTC,0.5,true,t2\n", utc, one + "  t1"},
		"processed is paid":      {"Date,Currency,Amount,Deposit Status,TxId\n2026-11-13 08:00,BTC,0.031,Processed,t1\n2026-11-14 08:00,BTC,0.5,Unsuccessful,t2\n", utc, one + "  t1"},
		"between own accounts":   {"Operation Date,Currency Ticker,Operation Type,Operation Amount,Operation Hash\n2026-11-13T08:00Z,BTC,IN,0.031,t1\n2026-11-14T08:00Z,BTC,OUT,0.02,t2\n2026-11-14T08:00Z,BTC,IN,0.0199,t2\n", ReadOptions{}, one + "  t1"},
		"Sparrow, with a currency": {"Date (UTC),Label,Value,Balance,Fee,Value (USD),Txid\nUnconfirmed,,500000,1,,4.5,t0\n2026-11-13 08:00:00,pool,3100000,3100000,,2801.11,t1\n# Historical USD values are approximate.\n",
			ReadOptions{Coin: "BTC", Amount: "Value (sats)"}, one + "  t1"},
		"Electrum 4": {"oc_transaction_hash,ln_payment_hash,label,confirmations,amount_chain_bc,amount_lightning_bc,fiat_value,network_fee_bc,fiat_fee,timestamp\nt1,,,120,0.031,0.,28.11,,,2026-11-13 08:00:00\n" +
			",l2,,0,0.,0.001,1.1,,,2026-11-14 08:00:00\nt3,,,0,0.5,0.,9,,,2026-11-15 08:00:00\n", ReadOptions{Coin: "BTC", Zone: "UTC"}, one + "  t1\n2026-11-14T08:00 BTC 1000000 paid  l2"},
		"a hash by another name":  {"Date,Transaction ID,Amount (BTC),On-chain reference\n2026-11-13 08:00,77,0.031," + hash + "\n", utc, one + "  " + hash},
		"withdrawals alone":       {withdrawals, ReadOptions{}, "looks like a list of withdrawals"},
		"withdrawals of a pool":   {withdrawals, ReadOptions{Income: []string{"all"}}, one + "  t1"},
		"an unknown word":         {odd, ReadOptions{}, "type is \"Zap\": cannot tell whether this is mining revenue\ngive --income Zap or --no-income Zap"},
		"an unknown word, denied": {odd, ReadOptions{NoIncome: []string{"zap"}}, one},
		"an unknown word, taken":  {odd, ReadOptions{Income: []string{"Zap"}}, one + "\n2026-11-14T08:00 BTC 1000000000 paid"},
		"a telling label":         {"Date,Label,Amount (BTC),Txid\n2026-11-13 08:00,bought at the exchange,0.031,t1\n", utc, "cannot tell whether this is mining revenue"},
		"the year may be first":   {"Time,Coin,Amount,TXID\n26-11-13 08:00:00,BTC,0.031,t1\n", utc, "the year may come first"},
		"the year is first":       {"Time,Coin,Amount,TXID\n26-11-13 08:00:00,BTC,0.031,t1\n", ReadOptions{Zone: "UTC", Dates: "year-first"}, one + "  t1"},
		"a word before an amount": {"Date,Amount (BTC)\n2026-11-13 08:00,about 0.031\n", utc, "is not in BTC"},
		"no name of a coin":       {"Date,Coin,Amount\n2026-11-13 08:00,<b>BTC</b>,0.031\n", utc, "expected the short name of a coin"},
		"satoshis in capitals":    {"DATE,AMOUNT (SATS)\n2026-11-13 08:00,3100000\n", utc, "cannot determine the coin"},
		"a day as a number":       {"date,time,amount (BTC),tx\n46339,08:00:00,0.031,t1\n", utc, one + "  t1"},
		"no header":               {"2026-11-13 08:00,0.031\n", utc, "the first line has values"},
	} {
		if got := describeFile(t, c.text, c.ask); got != c.want && (!strings.HasPrefix(got, "asks") || !strings.Contains(got, c.want)) {
			t.Errorf("%s:\n%s\nwant\n%s", name, got, c.want)
		}
	}
}

// A wallet's export tells by which transactions its coins left. A pool's account does not: there
// the payout is the payment.
func TestCoinsThatLeftAWallet(t *testing.T) {
	for text, want := range map[string]string{
		"time,amount,txid\n2026-11-13T08:00Z,0.5,t1\n2026-11-14T08:00Z,-0.2,t2\n":                       "t2",
		"time,type,amount,txid\n2026-11-13T08:00Z,FPPS,0.5,\n2026-11-14T08:00Z,Auto-Withdraw,-0.5,t2\n": "",
	} {
		list, _, err := Read("x.csv", []byte(text), ReadOptions{Coin: "BTC"})
		got := ""
		for _, p := range list {
			if p.Kind == ledger.Sent {
				got += p.Tx
			}
		}
		if err != nil || got != want {
			t.Errorf("%q: sent %q, %v", text, got, err)
		}
	}
}
