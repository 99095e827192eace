package payouts

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/workload"
)

// describeFile reads a file and formats its payments, one a line, or the question that it raises.
func describeFile(t *testing.T, text string, opts ReadOptions) string {
	t.Helper()
	list, _, err := Read("export.csv", []byte(text), opts)
	if err != nil {
		return "asks: " + errors.Join(err, errors.New(workload.NextOf(err))).Error()
	}
	var out []string
	for _, p := range list {
		if p.Kind == ledger.Sent {
			continue
		}
		line := fmt.Sprintf("%s %s %d %s %s %s", p.At.Time().UTC().Format("2006-01-02T15:04"), p.Coin, p.Nano, p.Kind, p.Worker, p.Tx)
		if p.Fee != 0 {
			line += fmt.Sprint(" fee ", p.Fee)
		}
		out = append(out, strings.TrimSpace(line))
	}
	return strings.Join(out, "\n")
}

// The cases are exports of pools and wallets, with the columns that their documentation names.
func TestPaymentsAsPoolsExportThem(t *testing.T) {
	for name, c := range map[string]struct {
		text string
		ask  ReadOptions
		want string
	}{
		"F2Pool": {"Date,Amount,Address,Status,TXID\n2026-11-06,0.03242367,bc1qa,Paid,tx5\n2026-11-05,0.04826048,bc1qa,Unpaid,\n2026-11-04,0.03692581,bc1qa,Paid,tx3\n", ReadOptions{Coin: "BTC"},
			"2026-11-04T00:00 BTC 36925810 paid  tx3\n2026-11-06T00:00 BTC 32423670 paid  tx5"},
		"F2Pool without a coin": {"Date,Amount,Address,Status,TXID\n2026-11-06,0.03242367,bc1qa,Paid,tx5\n", ReadOptions{}, "asks: export.csv:2: cannot determine the coin\ngive --coin, such as --coin BTC, or --pool with the pool's name in the policy"},
		"NiceHash": {"\"Date time\",\"Local date time\",\"Purpose\",\"Amount (BTC)\",\"Exchange rate\",\"Amount (USD)\"\n" +
			"\"2026-11-05 08:05:18 GMT\",\"2026-11-05 09:05:18 CET\",\"Hashpower mining\",0.00001393,45421.21,0.63\n" +
			"\"2026-11-05 08:05:18 GMT\",\"2026-11-05 09:05:18 CET\",\"Hashpower mining fee\",-0.00000028,45421.21,-0.01\n" +
			"\"2026-11-06 10:00:00 GMT\",\"2026-11-06 11:00:00 CET\",\"Withdrawal complete\",-0.00100000,45421.21,-45.42\n" +
			"\"2026-11-06 12:00:00 GMT\",\"2026-11-06 13:00:00 CET\",\"Deposit complete\",0.50000000,45421.21,22710.60\n", ReadOptions{},
			"2026-11-05T08:05 BTC 13650 credited   fee 280\n2026-11-06T10:00 BTC 1000000 withdrawn\n2026-11-06T12:00 BTC 500000000 other"},
		"Luxor": {"currency_type,date_time,address_name,subaccount_name,transaction_category,currency_amount,usd_equivalent,transaction_id,transaction_type\n" +
			"BTC,2026-11-01T00:00:00Z,wallet-1,hall-1,Miner Revenue,0.00066154,661.54,001a,credit\n", ReadOptions{}, "2026-11-01T00:00 BTC 661540 credited hall-1 001a"},
		"ViaBTC, what was earned": {"date,coin,pps_profit,pplns_profit,solo_profit,total_profit\n2026-11-02,BTC,0.04379624,0,0,0.04379624\n2026-11-01,BTC,0.04,0,0,0.04\n", ReadOptions{Zone: "UTC"},
			"2026-11-01T00:00 BTC 40000000 credited\n2026-11-02T00:00 BTC 43796240 credited"},
		"ViaBTC, what was paid": {`{"data": [{"id": 266, "coin": "BTC", "amount": "0.001", "address": "bc1q", "tx": "00802e", "create_time": 1793500757}]}`, ReadOptions{}, "2026-11-01T02:39 BTC 1000000 paid  00802e"},
		"Braiins":               {"date,total_reward,mining_reward,bos_plus_reward,referral_bonus,referral_reward\n1793491200,0.00120000,0.00110000,0.00010000,0,0\n", ReadOptions{Coin: "btc"}, "2026-11-01T00:00 BTC 1200000 credited"},
		"days without a zone are asked about": {"Day,Total Earnings (BTC),Hashrate (PH/s)\n2026-11-01,0.5,12\n", ReadOptions{},
			"asks: export.csv:2: \"2026-11-01\" has no time zone\ngive --zone Europe/Berlin, or the zone that is meant"},
		"Foundry": {"Day (UTC),Sub Account,Total Earnings (BTC),Hashrate (PH/s)\n2026-11-01,hall-1,0.5,12\n", ReadOptions{}, "2026-11-01T00:00 BTC 500000000 credited hall-1"},
		"Electrum": {"transaction_hash,label,confirmations,value,fiat_value,fee,fiat_fee,timestamp\naa,,12,0.5,100.00,,,2026-11-01 10:00\nbb,rent,12,-0.1,20.00,0.0001,,2026-11-02 10:00\n", ReadOptions{Coin: "BTC", Zone: "Europe/Berlin"},
			"2026-11-01T09:00 BTC 500000000 paid  aa"},
		"Bitcoin Core": {"\"Confirmed\",\"Date\",\"Type\",\"Label\",\"Address\",\"Amount (BTC)\",\"ID\"\n\"true\",\"2026-11-01T10:00:00\",\"Received with\",\"pool\",\"bc1q\",\"0.25\",\"cc\"\n\"true\",\"2026-11-02T10:00:00\",\"Sent to\",\"\",\"bc1p\",\"-0.1\",\"dd\"\n\"false\",\"2026-11-03T10:00:00\",\"Received with\",\"\",\"bc1q\",\"0.3\",\"ee\"\n",
			ReadOptions{Zone: "UTC"}, "2026-11-01T10:00 BTC 250000000 paid  cc"},
		"Ledger Live": {"Operation Date,Status,Currency Ticker,Operation Type,Operation Amount,Operation Fees,Operation Hash,Account Name\n2026-11-01T10:00:00.000Z,Confirmed,KAS,IN,1234.5,0.001,ff,main\n2026-11-02T10:00:00.000Z,Confirmed,KAS,OUT,10,0.001,gg,main\n", ReadOptions{},
			"2026-11-01T10:00 KAS 1234500000000 paid main ff"},
		"a spreadsheet": {"Datum;Betrag (BTC);Arbeiter\n01.11.2026 10:00;0,0125;a\n02.11.2026 10:00;0,0130;a\n", ReadOptions{Zone: "UTC"}, "2026-11-01T10:00 BTC 12500000 credited\n2026-11-02T10:00 BTC 13000000 credited"},
		"several amounts": {"date,gross profit,final profit\n2026-11-01,2,1\n", ReadOptions{Coin: "BTC", Zone: "UTC"},
			"asks: export.csv:1: several columns could be the amount received\nset --amount to one of gross profit, final profit"},
		"AntPool, what was earned": {`{"code":0,"data":{"page":1,"rows":[{"timestamp":"2026-11-02 00:00:00","hashrate":"1.2 PH/s","hashrate_unit":1200000000000000,"ppsAmount":0,"pplnsAmount":0,"soloAmount":0,"ppappsAmount":0,"ppapplnsAmount":0,"fppsBlockAmount":"0.0005","fppsFeeAmount":"0.00001"}]}}`, ReadOptions{Coin: "BTC", Zone: "UTC"},
			"2026-11-02T00:00 BTC 510000 credited"},
		"AntPool, what was paid": {`{"code":0,"data":{"rows":[{"timestamp":"2026-11-02 00:00:00","walletAddress":"bc1qa","txId":"ab","amount":"0.01"}]}}`, ReadOptions{Coin: "BTC", Zone: "UTC"},
			"2026-11-02T00:00 BTC 10000000 paid  ab"},
		"Binance Pool": {`{"code":0,"data":{"accountProfits":[{"time":1793491200000,"type":31,"hashTransfer":null,"transferAmount":null,"dayHashRate":129129903378244,"profitAmount":0.00860830,"coinName":"BTC","status":2},{"time":1793577600000,"type":0,"hashTransfer":200000000000,"transferAmount":0.02180958,"dayHashRate":9942053925926,"profitAmount":0.00085426,"coinName":"BTC","status":1}],"totalNum":2,"pageSize":20}}`, ReadOptions{},
			"2026-11-01T00:00 BTC 8608300 credited"},
		"Foundry, what was earned": {`[{"startTime":"2026-11-01T00:00:00.000+00:00","endTime":"2026-11-02T00:00:00.000+00:00","totalAmount":0.00012345,"hashrate":11111111111111,"ppsBaseAmount":0.0001,"txFeeRewardAmount":0.00002597,"fppsRatePercent":102.0,"poolFeeAmount":0.00000252,"feeRatePercent":2.0,"grossEarnings":0.00012597,"payoutSchema":"FPPS"}]`, ReadOptions{Coin: "BTC"},
			"2026-11-01T00:00 BTC 123450 credited   fee 2520"},
		"Foundry, its account": {`[{"time":"2026-11-03T09:00:00.000+00:00","broadcastTime":"2026-11-03T09:00:30.000+00:00","amount":-0.0009,"type":"Auto-Withdraw","description":"Auto-Withdraw","txId":"ab","address":"bc1qa"},{"time":"2026-11-03T01:00:00.000+00:00","broadcastTime":null,"amount":0.00012345,"type":"FPPS","description":"2026-11-02","txId":null,"address":null}]`, ReadOptions{Coin: "BTC"},
			"2026-11-03T01:00 BTC 123450 credited\n2026-11-03T09:00 BTC 900000 withdrawn  ab"},
		"Braiins, what was paid": {`{"onchain":[{"amount_sats":123456,"fee_sats":0,"requested_at_ts":1793491200,"resolved_at_ts":1793500000,"destination":"bc1qa","tx_id":"ab","status":"confirmed"}],"lightning":[{"amount_sats":1000,"fee_sats":1,"requested_at_ts":1793581200,"resolved_at_ts":1793581201,"destination":"lnbc","status":"confirmed"}]}`, ReadOptions{Coin: "BTC"},
			"2026-11-01T02:26 BTC 1234560 paid  ab\n2026-11-02T01:00 BTC 10000 paid\n2026-11-02T01:00 BTC 10 charged"},
		"Ocean": {"Time,Block,Share Log %,Share Count,Earnings (BTC),Pool Fees (BTC)\n2026-11-01 13:03,000000000000000000016e74e3,0.00072201%,6477840384,0.00002261,0.00000026\n2026-11-01 10:51,000000000000000000005d6da9,0.00072126%,6471155712,0.00002257,0.00000025\n", ReadOptions{Zone: "UTC"},
			"2026-11-01T10:51 BTC 22570 credited\n2026-11-01T13:03 BTC 22610 credited"},
		"satoshis":                        {"date,amount (sats)\n2026-11-01,1500\n", ReadOptions{Coin: "BTC", Zone: "UTC"}, "2026-11-01T00:00 BTC 15000 credited"},
		"thousandths":                     {"date,Amount (mBTC)\n2026-11-01,1.5\n", ReadOptions{Zone: "UTC"}, "2026-11-01T00:00 BTC 1500000 credited"},
		"a state that was named":          {"date,amount,status\n2026-11-01,2,frozen\n2026-11-02,3,x\n", ReadOptions{Coin: "BTC", Zone: "UTC", Where: map[string]string{"status": "frozen"}}, "2026-11-01T00:00 BTC 2000000000 credited"},
		"Chinese":                         {"日期,币种,收益,状态,子账户\n2026-11-01,BTC,0.5,已支付,一号厂房\n2026-11-02,BTC,0.5,未支付,一号厂房\n", ReadOptions{Zone: "UTC"}, "2026-11-01T00:00 BTC 500000000 credited 一号厂房"},
		"a sum below the rows":            {"Confirmed,Date,Type,Amount (BTC),ID\ntrue,2026-11-21T10:00Z,Received with,0.25,cc\nTotal,,,0.25,\n", ReadOptions{}, "2026-11-21T10:00 BTC 250000000 paid  cc"},
		"a payment without an amount":     {"Date,Amount,Address,Status,TXID\n2026-11-06,0.1,a,Paid,x\n2026-11-05,n/a,a,Paid,y\n", ReadOptions{Coin: "BTC"}, "asks: export.csv:3: has no amount in \"Amount\"\n"},
		"a sum that a spreadsheet lost":   {"Date,Amount,Address,Status,TXID\n2026-11-06,#DIV/0!,a,Paid,x\n2026-11-05,1,a,Paid,y\n", ReadOptions{Coin: "BTC"}, "asks: export.csv:2: has no amount in \"Amount\"\n"},
		"a first row that cannot be read": {"Date,Amount,Address,Status,TXID\n2026-11-06,inf,bc1qa,Paid,tx6\n2026-11-05,1,bc1qa,Paid,tx5\n", ReadOptions{Coin: "BTC"}, "asks: export.csv:2: \"inf\" is not a number: leave the field empty where there is none\n"},
		"an unknown state":                {"date,amount,status\n2026-11-01Z,2,frozen\n", ReadOptions{Coin: "BTC", Zone: "UTC"}, "asks: export.csv:2: status is \"frozen\": cannot tell whether the payment completed\nselect the completed rows: --where status=VALUE"},
	} {
		if got := describeFile(t, c.text, c.ask); got != c.want {
			t.Errorf("%s:\n%s\nwant\n%s", name, got, c.want)
		}
	}
}

// Payments that are equal in every field get different numbers.
func TestEqualPaymentsAreNumbered(t *testing.T) {
	list, _, err := Read("x.csv", []byte("time,amount\n2026-11-01T00:00Z,1\n2026-11-01T00:00Z,1\n2026-11-01T00:00Z,2\n"), ReadOptions{Coin: "BTC"})
	if err != nil || len(list) != 3 || list[0].Nth != 0 || list[1].Nth != 1 || list[2].Nth != 0 {
		t.Errorf("%+v, %v", list, err)
	}
}

func FuzzReadPayments(f *testing.F) {
	f.Add([]byte("Date,Amount,Address,Status,TXID\n2026-11-06,0.03242367,bc1qa,Paid,tx5\n"), "BTC")
	f.Add([]byte("date;Betrag (BTC)\n01.11.2026;0,5\n"), "")
	f.Add([]byte(`[{"coin":"BTC","amount":"1","tx":"a","time":1793491200}]`), "")
	f.Add([]byte("time,type,total,referral\n2026-11-01,Mining,0.5,0.1\n2026-11-01,Mining fee,-0.1,\n2026-11-02,Withdrawal,-0.2,\n"), "BTC")
	f.Fuzz(func(t *testing.T, data []byte, coin string) {
		list, _, err := Read("x", data, ReadOptions{Coin: coin, Zone: "UTC"})
		if err != nil {
			return
		}
		for _, p := range list {
			if p.Nano <= 0 || p.Coin == "" || p.Kind == "" {
				t.Errorf("%+v", p)
			}
		}
	})
}

// The cases are exports of wallets and exchanges, and amounts as people copy them from a pool's web page.
func TestPaymentsAsWalletsExportThem(t *testing.T) {
	const one = "2026-11-03T12:33 BTC 2000000 paid  d948cb"
	for name, c := range map[string]struct {
		text string
		ask  ReadOptions
		want string
	}{
		"Sparrow, in satoshis": {"Date (UTC),Label,Value,Balance,Fee,Txid\n2026-11-03 12:33:02,pool,200000,200000,,d948cb\n2026-11-05 12:33:02,rent,-15612,191418,231,7718a5\n", ReadOptions{Coin: "BTC"},
			"asks: export.csv:1: \"Value\" has only whole numbers: cannot tell whether they are coins or subunits\n--amount 'Value (sats)' for satoshis, 'Value (0.000000001)' for other subunits, or 'Value (coins)'"},
		"Sparrow, in satoshis that are told": {"Date (UTC),Label,Value,Balance,Fee,Txid\n2026-11-03 12:33:02,pool,200000,200000,,d948cb\n2026-11-05 12:33:02,rent,-15612,191418,231,7718a5\n", ReadOptions{Coin: "BTC", Amount: "Value (sats)"}, one},
		"Sparrow, in bitcoins":               {"Date (UTC),Label,Value,Balance,Fee,Txid\n2026-11-03 12:33:02,pool,0.002,0.002,,d948cb\n", ReadOptions{Coin: "BTC"}, one},
		"2Miners, in billionths":             {`{"payments":[{"amount":52345678901,"timestamp":1793709182,"tx":"d948cb"}]}`, ReadOptions{Coin: "ETC", Amount: "amount (0.000000001)"}, "2026-11-03T12:33 ETC 52345678901 paid  d948cb"},
		"whole coins":                        {"date,amount,txid\n2026-11-03 12:33,1500,d948cb\n", ReadOptions{Coin: "KAS", Zone: "UTC", Amount: "amount (coins)"}, "2026-11-03T12:33 KAS 1500000000000 paid  d948cb"},
		"no part":                            {"date,amount,txid\n2026-11-03 12:33,1500,d948cb\n", ReadOptions{Coin: "KAS", Zone: "UTC", Amount: "amount (0)"}, "asks: (0) is not a valid fraction of a coin\nwrite 0.00000001 if a coin has 100 million subunits"},
		"Trezor Suite": {"Timestamp;Date;Time;Type;Transaction ID;Fee;Fee unit;Address;Label;Amount;Amount unit;Fiat (USD);Other\n" +
			"1793709182;11/3/2026;1:33:02 PM GMT+1;RECV;d948cb;;;bc1qa;;0.002;BTC;186.60;\n1793881982;11/5/2026;1:33:02 PM GMT+1;SENT;7718a5;0.00000231;BTC;bc1qb;;0.0015;BTC;139.95;\n", ReadOptions{}, one},
		"Exodus": {"TXID,TXURL,DATE,TYPE,FROMPORTFOLIO,TOPORTFOLIO,COINAMOUNT,FEE,BALANCE,EXCHANGE,PERSONALNOTE\n" +
			"d948cb,https://x,Tue Nov 03 2026 13:33:02 GMT+0100 (Central European Standard Time),deposit,,exodus_0,0.002 BTC,,0.002 BTC,,\n" +
			"7718a5,https://x,Thu Nov 05 2026 13:33:02 GMT+0100 (Central European Standard Time),withdrawal,exodus_0,,-0.0015 BTC,-0.00000231 BTC,0.00049769 BTC,,\n", ReadOptions{}, one},
		"Exodus, newer": {"DATE,TYPE,FROMPORTFOLIO,TOPORTFOLIO,OUTAMOUNT,OUTCURRENCY,FEEAMOUNT,FEECURRENCY,TOADDRESS,OUTTXID,OUTTXURL,INAMOUNT,INCURRENCY,INTXID,INTXURL,ORDERID,PERSONALNOTE\n" +
			"2026-11-03T12:33:02.000Z,deposit,,exodus_0,,,,,,,,0.002,BTC,d948cb,https://x,,\n2026-11-05T12:33:02.000Z,withdrawal,exodus_0,,-0.0015,BTC,-0.00000231,BTC,bc1qb,7718a5,https://x,,,,,,\n", ReadOptions{}, one},
		"Blockchain.com": {"date,time,token,type,amount,value_then,value_now,exchange_rate_then,tx,note\n2026-11-03,12:33:02 GMT +00:00,BTC,received,0.002,186.60,180.00,93300.00,d948cb,\n", ReadOptions{Zone: "UTC", Coin: "BTC"},
			one},
		"Trezor, older": {"Date,Time,TX id,Address,Address Label,TX type,Value,TX total,Balance\n2026-11-03,13:33:02,d948cb,bc1qa,,IN,0.002,0.002,0.002\n2026-11-05,13:33:02,7718a5,bc1qb,,OUT,0.0015,-0.00150231,0.00049769\n", ReadOptions{Zone: "Europe/Berlin", Coin: "BTC"}, one},
		"Coinomi":       {"Asset,AccountName,Address,AddressName,Value,Symbol,Fees,InternalTransfer,TransactionID,Time(UTC),Time(ISO8601-UTC),BlockExplorer\nBitcoin,,bc1qa,,0.002,BTC,0,False,d948cb,Tue Nov 3 12:33:02 2026,2026-11-03T12:33Z,https://x\n", ReadOptions{}, one},
		"Kraken":        {"txid,refid,time,type,subtype,aclass,asset,amount,fee,balance\nd948cb,QA,2026-11-03 12:33:02,deposit,,currency,XXBT,0.0020000000,0,0.0020000000\nLAAC,TA,2026-11-04 12:33:02,trade,,currency,ZUSD,93.3000,0.15,93.1500\n", ReadOptions{Zone: "UTC", Coin: "BTC"}, one},
		"copied from a page": {"Time Sent;Transaction Hash;Amount;Mixin\n3.11.2026, 12:33:02;d948cb;1 523,48 KAS;0\n15.11.2026, 12:33:02;d948cc;1 498,01 KAS;0\n", ReadOptions{Zone: "UTC"},
			"2026-11-03T12:33 KAS 1523480000000 paid  d948cb\n2026-11-15T12:33 KAS 1498010000000 paid  d948cc"},
		"a comma that may be either": {"Date,Amount,Currency,TxID\n2026-11-03 12:33,\"1,523\",KAS,d948cb\n", ReadOptions{Zone: "UTC", Amount: "Amount (coins)"},
			"asks: export.csv:1: the number \"1,523\" is ambiguous\nwrite the numbers with a decimal point, and without thousands separators"},
	} {
		if got := describeFile(t, c.text, c.ask); got != c.want {
			t.Errorf("%s:\n%s\nwant\n%s", name, got, c.want)
		}
	}
}
