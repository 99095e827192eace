package control

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/agent/device/netminer/parse"
)

// A miner without a pool is started anew after a minute, and an ASIC takes several to wake.
func TestWhatSteersIsNotWithoutAPool(t *testing.T) {
	var f statsCache
	pooled := func() bool { return f.summary(time.Time{}).Connection.Uptime > 0 }
	if !pooled() {
		t.Error("before the device has told anything")
	}
	f.store(parse.Report{Pools: []parse.Pool{{URL: "stratum+tcp://a.example:3333", Status: "alive"}}})
	if !pooled() {
		t.Error("while it wakes")
	}
	f.store(parse.Report{Pools: []parse.Pool{{URL: "stratum+tcp://a.example:3333", Status: "dead"}}})
	if pooled() {
		t.Error("though the device reaches none")
	}
}
