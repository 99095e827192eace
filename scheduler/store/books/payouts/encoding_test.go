package payouts

import (
	"strings"
	"testing"

	"golang.org/x/text/encoding/htmlindex"

	"github.com/sluice-project/sluice/workload"
)

// An export that a spreadsheet saved in the code page of its country has the same names as
// in UTF-8, or is asked about.
func TestPaymentsInCodePages(t *testing.T) {
	for name, c := range map[string]struct {
		page, text, worker string
	}{
		"German":      {"windows-1252", "Datum;Betrag (BTC);Gebühr;Miner\n2026-11-01;0,5;0;Köln-Süd\n", "Köln-Süd"},
		"French":      {"windows-1252", "date;montant (BTC);miner\n2026-11-01;0,5;Énergie créée\n", "Énergie créée"},
		"Russian":     {"windows-1251", "Дата;Сумма;Статус;Miner\n2026-11-01;0,5;выплачено;Братск\n", "Братск"},
		"Chinese":     {"gb18030", "日期,金额,状态,矿工\n2026-11-01,0.5,已支付,一号厂房\n", "一号厂房"},
		"Taiwanese":   {"big5", "日期,金額,狀態,礦工\n2026-11-01,0.5,已支付,一號廠房\n", "一號廠房"},
		"Japanese":    {"shift-jis", "日付,金額,状態,ワーカー\n2026-11-01,0.5,支払済,第一工場の表\n", "第一工場の表"},
		"Korean":      {"euc-kr", "날짜,금액,상태,워커\n2026-11-01,0.5,완료,서울 공장\n", "서울 공장"},
		"a name only": {"shift-jis", "date,amount,miner\n2026-11-01,0.5,鈴木カメラ\n", "鈴木カメラ"},
	} {
		encoding, err := htmlindex.Get(c.page)
		if err != nil {
			t.Fatal(name, err)
		}
		data, err := encoding.NewEncoder().String(c.text)
		if err != nil {
			t.Fatal(name, err)
		}
		list, notes, err := Read("x.csv", []byte(data), ReadOptions{Coin: "BTC", Zone: "UTC"})
		if err != nil || len(list) != 1 || list[0].Worker != c.worker || list[0].Nano != 500_000_000 || !strings.Contains(strings.Join(notes, " "), "letters are read as") {
			t.Errorf("%s: %+v, %q, %v %s", name, list, notes, err, workload.NextOf(err))
		}
	}
}

// One byte of another code page in a UTF-8 file leaves the other letters as they are.
func TestAStrayLetter(t *testing.T) {
	list, _, err := Read("x.csv", []byte("date,amount,miner\n2026-11-01,0.5,\"K\xf6ln Süd, größte Halle\"\n"), ReadOptions{Coin: "BTC", Zone: "UTC"})
	if err != nil || len(list) != 1 || list[0].Worker != "Köln Süd, größte Halle" {
		t.Errorf("%+v, %v", list, err)
	}
}

// A few syllables may be Korean or Chinese, so the person must name the code page.
func TestLettersThatMayBeSeveral(t *testing.T) {
	const text = "date,amount,miner\n2026-11-01,0.5,\xb0\xa1\xb3\xaa\xb4\xd9\n"
	_, _, err := Read("x.csv", []byte(text), ReadOptions{Coin: "BTC", Zone: "UTC"})
	if err == nil || !strings.Contains(err.Error(), "gb18030 or big5 or euc-kr") || !strings.Contains(workload.NextOf(err), "--encoding") {
		t.Errorf("%v, next %s", err, workload.NextOf(err))
	}
	for page, worker := range map[string]string{"EUC-KR": "가나다", "gbk": "啊唱促"} {
		list, _, err := Read("x.csv", []byte(text), ReadOptions{Coin: "BTC", Zone: "UTC", Encoding: page})
		if err != nil || len(list) != 1 || list[0].Worker != worker {
			t.Errorf("%s: %+v, %v", page, list, err)
		}
	}
	if _, _, err := Read("x.csv", []byte(text), ReadOptions{Encoding: "klingon"}); workload.KindOf(err) != workload.Invalid {
		t.Error(err)
	}
}
