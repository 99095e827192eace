package fleet_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/agent/device"
	"github.com/sluice-project/sluice/agent/device/netminer/control"
	"github.com/sluice-project/sluice/agent/device/netminer/emulate"
	"github.com/sluice-project/sluice/agent/device/netminer/fleet"
	"github.com/sluice-project/sluice/agent/device/netminer/parse"
	"github.com/sluice-project/sluice/test/wait"
)

// newAgent starts a fleet with a memory, as a restarted agent does.
func newAgent(t *testing.T, m *emulate.Model, memory control.Memory) device.Driver {
	t.Helper()
	d := startFleet(t, m, emulate.Faults{}, func(c *fleet.Config) { c.Memory, c.PollEvery = memory, 4*c.PollEvery }).Drivers()[0]
	if list, err := d.Discover(t.Context()); err != nil || len(list) != 1 {
		t.Fatalf("got %v, %v, want one miner", list, err)
	}
	return d
}

func asleep(m *emulate.Model) bool {
	is, _, _, _ := m.Seen()
	return is
}

func TestTheAgentWakesOnlyWhatItPutToSleep(t *testing.T) {
	t.Parallel()
	for _, family := range []parse.Family{parse.Antminer, parse.Whatsminer} {
		t.Run(string(family), func(t *testing.T) {
			t.Parallel()
			m, memory := model(t, family), control.MemoryIn(t.TempDir())
			d := newAgent(t, m, memory)
			d.(device.Rester).WorkAsFound(m.UUID(), true)
			read(t, d, m.UUID())
			if got, cause := m.Ordered(), d.(device.Rester).Defies(m.UUID()); len(got) > 0 || cause != "" {
				t.Fatalf("as found: got orders %v and defiance %q, want none", got, cause)
			}
			d.(device.Rester).WorkAsFound(m.UUID(), false)
			d.(device.Rester).Rest(m.UUID(), true)
			wait.Until(t, "the miner sleeps", func() bool { return asleep(m) })
			d.Close()

			d = newAgent(t, m, memory)
			d.(device.Rester).WorkAsFound(m.UUID(), true)
			wait.Until(t, "the miner wakes", func() bool { return !asleep(m) })
			read(t, d, m.UUID())
			d.Close()

			m.Lull()
			d = newAgent(t, m, memory)
			d.(device.Rester).WorkAsFound(m.UUID(), true)
			read(t, d, m.UUID())
			if !asleep(m) {
				t.Errorf("got orders %v, want the machine to sleep on as its owner set it", m.Ordered())
			}
		})
	}
}

func TestAMachineThatWasTakenOverWakesForItsOwnPools(t *testing.T) {
	t.Parallel()
	m, memory := model(t, parse.Antminer), control.MemoryIn(t.TempDir())
	_, own, _, _ := m.Seen()
	d := newAgent(t, m, memory)
	env, err := d.(device.Equipper).Equip(m.UUID())
	if err != nil {
		t.Fatal(err)
	}
	miner, err := control.FromEnvironment(func(key string) string {
		i := slices.IndexFunc(env, func(v string) bool { return strings.HasPrefix(v, key+"=") })
		return env[i][len(key)+1:]
	})
	if err != nil {
		t.Fatal(err)
	}
	ours := []control.PoolSetting{{URL: "stratum+tcp://ours.example:3333", User: "us"}}
	if err := miner.Send(t.Context(), control.Order{Asleep: new(true), Pools: ours}); err != nil {
		t.Fatal(err)
	}
	d.(device.Rester).WorkAsFound(m.UUID(), true)
	wait.Until(t, "the miner wakes", func() bool { return !asleep(m) })
	if _, got, _, _ := m.Seen(); got[0].URL != own[0].URL || got[0].User != own[0].User {
		t.Errorf("got pools %+v, want %+v", got, own)
	}
}
