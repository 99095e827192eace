package state

import (
	"fmt"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestAMachineWorksElsewhereOnlyIfItsOwnPoolsLackThePool(t *testing.T) {
	for name, tc := range map[string]struct {
		users []string
		pool  workload.PoolName
		want  bool
	}{
		"another pool":        {[]string{"old.1"}, "a", true},
		"a pool in its slots": {[]string{"old.1", "old.2"}, "p", false},
		"an unknown pool":     {[]string{"old.1"}, "none", false},
		"an adopted machine":  {[]string{"me.1"}, "a", false},
		"no slots":            {nil, "a", false},
	} {
		c := clusterWithASIC(t, payeePolicy{owner: "bolt", mac: otherMAC}, tc.users...)
		expect.Equal(t, name, c.s.Devices.Ref("n1/0").WorksElsewhere(c.s.Policy, tc.pool), tc.want)
	}
}

func TestAFreezeCoversTheDevicesInItsScopeWhileItLasts(t *testing.T) {
	d := Device{Site: "north"}
	for name, tc := range map[string]struct {
		override config.Override
		want     bool
	}{
		"its site":     {config.Override{Freeze: true, Scope: &config.Scope{Site: "north"}}, true},
		"another site": {config.Override{Freeze: true, Scope: &config.Scope{Site: "south"}}, false},
		"expired":      {config.Override{Freeze: true, Until: epochOfTests}, false},
		"no freeze":    {config.Override{Use: config.OverrideMine}, false},
	} {
		set := config.NewSet(config.Document{Kind: config.KindOverride, Name: "o", Override: &tc.override})
		expect.Equal(t, name, d.Frozen(set, epochOfTests), tc.want)
	}
}

func TestAnASICThatRefusesTheLoginIsSeenMiningBetweenItsRetries(t *testing.T) {
	for version, want := range map[int]workload.UseKind{Version16: workload.Draining, Version17: workload.Mining} {
		c := clusterOfVersion(t, version, payeePolicy{}).withASIC(asicWith("me.1"))
		c.startMiner("n1/0")
		c.do(Command{Drew: &DevicesDrew{Devices: []DeviceDrew{{Device: "n1/0", Since: c.at, Watts: 3000, Hashing: &Hashing{Hashrate: 5}}}}})
		c.applyUnchecked(reporting(c.event(EventExited, "n1/0", quits(1, workload.LoginRefused))))
		d := c.s.Devices.Ref("n1/0")
		expect.Equal(t, fmt.Sprint("version ", version, ": its use, and whether its draw stays"), []any{c.s.AsSeen(d).Use.Kind, d.Draw == 3000},
			[]any{want, version == Version17})
	}
}
