package netminer

import (
	"log/slog"
	"testing"
)

func TestFirmwareChangesOnlyWithAFullReading(t *testing.T) {
	hashing, still := &Rate{Milli: 1}, &Rate{}
	old := firmware{"1.0", "sha256d"}
	for name, c := range map[string]struct {
		before firmware
		report Report
		want   firmware
	}{
		"first seen asleep": {firmware{}, Report{Version: "1.0", Algorithm: "sha256d", Hashrate: still}, old},
		"asleep":            {old, Report{Version: "Mon Dec 26", Hashrate: still}, old},
		"reply missed":      {old, Report{Version: "Mon Dec 26", Hashrate: hashing, Missed: true}, old},
		"reply cut off":     {old, Report{Version: "1", Hashrate: hashing, Partial: true}, old},
		"nothing named":     {old, Report{Hashrate: hashing}, old},
		"upgraded":          {old, Report{Version: "2.0", Hashrate: hashing}, firmware{"2.0", "sha256d"}},
	} {
		if got := c.before.update(&c.report); got != c.want {
			t.Errorf("%s: got %+v, want %+v", name, got, c.want)
		}
	}
}

func TestFirmwareOutlivesTheAgent(t *testing.T) {
	f := &Fleet{config: Config{Memory: Memory(t.TempDir()), Log: slog.New(slog.DiscardHandler)}}
	want := firmware{"1.0", "scrypt"}
	for _, report := range []Report{{Version: "1.0", Algorithm: "scrypt", State: StateMining}, {State: StateAsleep}} {
		k := &known{uuid: "asic-1", miner: NewMiner("127.0.0.1", Ports{}, Identity{Family: Antminer}, Login{})}
		f.keepFirmware(k, &report)
		if k.firmware != want {
			t.Errorf("%s: got %+v, want %+v", report.State, k.firmware, want)
		}
	}
}
