package payouts

import (
	"bytes"
	"testing"

	"github.com/sluice-project/sluice/scheduler/format/sheet"
)

func TestWhereChoosesASheet(t *testing.T) {
	account := func(name, amount string) sheet.Sheet {
		return sheet.Sheet{Name: name, Heads: 1, Rows: [][]sheet.Cell{sheet.Row("date", "amount"), sheet.Row("2026-01-30", amount), sheet.Row("2026-01-31", amount)}}
	}
	var file bytes.Buffer
	if err := sheet.WriteSheets(&file, account("north", "0.01"), account("south", "0.02")); err != nil {
		t.Fatal(err)
	}
	got, _, err := Read("pool.xlsx", file.Bytes(), ReadOptions{Coin: "BTC", Zone: "UTC", Where: map[string]string{"sheet": "south"}})
	if err != nil || len(got) != 2 || got[0].Nano != 20_000_000 {
		t.Errorf("got %+v, %v; want two payments of 0.02", got, err)
	}
}
