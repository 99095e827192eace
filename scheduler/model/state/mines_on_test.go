package state

import (
	"fmt"
	"testing"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestAMinerIsBookedUntilItMakesWayForAJob(t *testing.T) {
	type booked struct {
		use      workload.UseKind
		hash     int64
		measured bool
	}
	idle := booked{use: workload.Draining}
	for version, want := range map[int]booked{Version13: idle, Version14: {workload.Mining, 5, true}} {
		t.Run(fmt.Sprint("version ", version), func(t *testing.T) {
			c := upgraded(t, version)
			now := func() booked {
				iv := c.s.Book.Open.Of("a/0")
				return booked{iv.Use.Kind, iv.Hash, !iv.Estimated}
			}
			c.describe("a/0", func(d *Device) { d.Sim = false })
			c.startMiner("a/0")
			c.do(Command{Drew: &DevicesDrew{Devices: []DeviceDrew{{Device: "a/0", Since: c.at, Watts: 200, Hashing: &Hashing{Hashrate: 5}}}}})
			c.start(c.submit("llm", 1), "a/0")
			expect.Equal(t, "while the image arrives", now(), want)
			c.freed("a/0")
			expect.Equal(t, "after the miner's end", now(), idle)
		})
	}
}

func TestAMinerThatWasToldToRestGetsNoPlannedRateBack(t *testing.T) {
	for version, planned := range map[int]bool{Version15: true, SchemaVersion: false} {
		c := upgraded(t, version)
		c.describe("a/0", func(d *Device) { d.Sim = false })
		c.startMiner("a/0")
		c.park("a/0")
		c.start(c.submit("llm", 1), "a/0")
		expect.Equal(t, fmt.Sprint("a booked rate in version ", version), c.s.Book.Open.Of("a/0").Hash > 0, planned)
	}
}

func TestOnlyAnASICThatIsToMineIsLockedOut(t *testing.T) {
	s := founded(t).s
	for name, tc := range map[string]struct {
		refused       workload.Refusal
		assigned, use workload.UseKind
		want          bool
	}{
		"between its tries": {workload.LoginRefused, workload.Mining, workload.Draining, true},
		"during a try":      {workload.LoginRefused, workload.Mining, workload.Mining, true},
		"told to rest":      {workload.LoginRefused, workload.Parked, workload.Draining, false},
		"unseen":            {workload.LoginRefused, workload.Mining, workload.Unknown, false},
		"another failure":   {"", workload.Mining, workload.Draining, false},
	} {
		d := Device{Failed: &Failure{Quit: workload.Quit{Refused: tc.refused}}, Assigned: workload.Use{Kind: tc.assigned}, Use: workload.Use{Kind: tc.use}}
		expect.Equal(t, name, s.LockedOut(&d), tc.want)
	}
}
