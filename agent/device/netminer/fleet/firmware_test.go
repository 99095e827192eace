package fleet

import (
	"log/slog"
	"testing"

	"github.com/sluice-project/sluice/agent/device/netminer/control"
	"github.com/sluice-project/sluice/agent/device/netminer/parse"
)

func TestFirmwareChangesOnlyWithAFullReading(t *testing.T) {
	hashing, still := &parse.Rate{Milli: 1}, &parse.Rate{}
	old := firmware{"1.0", "sha256d"}
	for name, c := range map[string]struct {
		before firmware
		report parse.Report
		want   firmware
	}{
		"first seen asleep": {firmware{}, parse.Report{Version: "1.0", Algorithm: "sha256d", Hashrate: still}, old},
		"asleep":            {old, parse.Report{Version: "Mon Dec 26", Hashrate: still}, old},
		"reply missed":      {old, parse.Report{Version: "Mon Dec 26", Hashrate: hashing, Missed: true}, old},
		"reply cut off":     {old, parse.Report{Version: "1", Hashrate: hashing, Partial: true}, old},
		"nothing named":     {old, parse.Report{Hashrate: hashing}, old},
		"upgraded":          {old, parse.Report{Version: "2.0", Hashrate: hashing}, firmware{"2.0", "sha256d"}},
	} {
		if got := c.before.mergeReport(&c.report); got != c.want {
			t.Errorf("%s: got %+v, want %+v", name, got, c.want)
		}
	}
}

func TestFirmwareOutlivesTheAgent(t *testing.T) {
	f := &Fleet{config: Config{Memory: control.Memory(t.TempDir()), Log: slog.New(slog.DiscardHandler)}}
	want := firmware{"1.0", "scrypt"}
	for _, report := range []parse.Report{{Version: "1.0", Algorithm: "scrypt", State: parse.StateMining}, {State: parse.StateAsleep}} {
		k := &minerEntry{uuid: "asic-1", miner: control.NewMiner("127.0.0.1", control.Ports{}, control.Identity{Family: parse.Antminer}, control.Login{})}
		f.saveFirmware(k, &report)
		if k.firmware != want {
			t.Errorf("%s: got %+v, want %+v", report.State, k.firmware, want)
		}
	}
}
