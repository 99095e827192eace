// Package minertest holds the fixtures that the tests of parse, control and fleet share.
package minertest

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/agent/device/netminer/control"
	"github.com/sluice-project/sluice/agent/device/netminer/parse"
)

// ChainStats returns the STATS reply of an Antminer with four slots. Each chain is "chips rate",
// optionally followed by more JSON members.
func ChainStats(model string, elapsed, rate, ideal int, chains ...string) string {
	var b strings.Builder
	fmt.Fprintf(&b, `"STATS":[{"BMMiner":"1.0.0","Miner":"uart_trans.1.3","CompileTime":"x","Type":"%s"},{"STATS":0,"ID":"BTM_SOC0","Elapsed":%d,"GHS 5s":%d,"GHS av":%d,"rate_30m":%d,"Mode":2,"miner_count":%d,"rate_unit":"GH","fan_num":4,"fan1":5000,"fan2":5000,"fan3":5000,"fan4":5000,"total_rateideal":%d`,
		model, elapsed, rate, rate, rate, len(chains), ideal)
	for i := range 4 {
		chips, ghs, more := "0", "", ""
		if i < len(chains) {
			fields := strings.Fields(chains[i] + " ")
			if len(fields) > 0 {
				chips = fields[0]
			}
			if len(fields) > 1 {
				ghs = strings.Trim(fields[1], `"`)
			}
			if len(fields) > 2 {
				more = fields[2]
			}
		}
		temps := "0-0-0-0"
		if chips != "0" {
			temps = "50-51-60-61"
		}
		fmt.Fprintf(&b, `,"chain_acn%d":%s,"chain_acs%d":"","chain_rate%d":"%s","temp_pcb%d":"%s"%s`, i+1, chips, i+1, i+1, ghs, i+1, temps, more)
	}
	return Envelope("cgminer 1.0.0", b.String()+"}]")
}

// CaptureDir returns the directory of recorded replies, or skips the test if there is none.
func CaptureDir(t testing.TB) string {
	dir := os.Getenv("SLUICE_DATA")
	if dir == "" {
		t.Skip("SLUICE_DATA is not set: no recorded replies")
	}
	return filepath.Join(dir, "asic-captures")
}

// Quick checks often enough for miners that obey at once.
var Quick = control.Watch{Every: 5 * time.Millisecond, Within: 5 * time.Second}

// Families lists the controllable families, with one entry for each API version.
var Families = []struct {
	Name  string
	Kind  parse.Family
	V3    bool
	Power bool
}{
	{"antminer", parse.Antminer, false, false}, {"whatsminer 2", parse.Whatsminer, false, true}, {"whatsminer 3", parse.Whatsminer, true, true},
	{"braiins", parse.Braiins, false, true}, {"axeos", parse.AxeOS, false, false}, {"luxos", parse.LuxOS, false, true}, {"vnish", parse.Vnish, false, true},
	{"avalon", parse.Avalon, false, false}, {"epic", parse.EPIC, false, true},
}

// Dump returns a value as JSON.
func Dump(v any) string {
	body, err := json.Marshal(v)
	if err != nil {
		return err.Error()
	}
	return string(body)
}

// Open identifies an address and returns a Miner for it.
func Open(ctx context.Context, host string, ports control.Ports, login control.Login) (*control.Miner, error) {
	id, err := control.Identify(ctx, host, ports)
	if err != nil {
		return nil, err
	}
	return control.NewMiner(host, ports, id, login), nil
}

// Envelope wraps sections as the cgminer API does.
func Envelope(description, sections string) string {
	return `{"STATUS":[{"STATUS":"S","When":1,"Code":1,"Msg":"x","Description":"` + description + `"}],` + sections + `,"id":1}`
}

// StockAntminer is the STATS reply of a healthy Antminer with stock firmware.
const StockAntminer = `{"STATUS":[{"STATUS":"S","When":1,"Code":70,"Msg":"CGMiner stats","Description":"cgminer 4.9.0"}],"STATS":[{"BMMiner":"2.0","Miner":"uart.1.3","CompileTime":"Mon","Type":"Antminer S19j Pro"},` +
	`{"STATS":0,"Elapsed":5000,"GHS 5s":"100000.5","GHS av":"99000","rate_unit":"GH","total_rateideal":104000,"fan_num":2,"fan1":5000,"fan2":5100,"chain_acn1":126,"chain_acs1":" ooo","chain_rate1":"50000.25","temp_chip1":"60-61-62-63","temp_pcb1":"50-51-52-53"}],"id":1}`
