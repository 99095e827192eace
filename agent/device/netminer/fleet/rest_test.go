package fleet_test

import (
	"net/netip"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sluice-project/sluice/agent/device"
	"github.com/sluice-project/sluice/agent/device/netminer/control"
	"github.com/sluice-project/sluice/agent/device/netminer/emulate"
	"github.com/sluice-project/sluice/agent/device/netminer/fleet"
	"github.com/sluice-project/sluice/agent/device/netminer/minertest"
	"github.com/sluice-project/sluice/agent/device/netminer/parse"
	"github.com/sluice-project/sluice/test/wait"
	"github.com/sluice-project/sluice/workload"
)

// joined is a miner that hashes for its former owner as it joins, and time that passes
// at once.
func joined(t *testing.T, m *emulate.Model, logins control.Logins) (d device.Driver, uuid string, pass func(time.Duration)) {
	t.Helper()
	var network emulate.Network
	network.Plug(minertest.FirstAddr, m)
	var skipped atomic.Int64
	f := fleet.Start(fleet.Config{
		Targets: []netip.Addr{netip.MustParseAddr(minertest.FirstAddr)}, Dial: network.Dial, Logins: logins, PollEvery: 500 * time.Millisecond,
		Now: func() time.Time { return time.Now().Add(time.Duration(skipped.Load())) },
	})
	t.Cleanup(f.Close)
	wait.Until(t, "the fleet finds the miner", func() bool {
		for _, d = range f.Drivers() {
			if list, err := d.Discover(t.Context()); err == nil && len(list) == 1 {
				uuid = list[0].UUID
				return true
			}
		}
		return false
	})
	return d, uuid, func(by time.Duration) { skipped.Add(int64(by)) }
}

// A miner that Sluice has never steered sleeps once a plan has it rest, and not before.
func TestAMinerThatJoinsHashingRestsByOrder(t *testing.T) {
	t.Parallel()
	for _, family := range []parse.Family{parse.Antminer, parse.Whatsminer, parse.AxeOS} {
		t.Run(string(family), func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				m := model(t, family)
				d, uuid, pass := joined(t, m, logins)
				r := d.(device.Rester)
				r.Rest(uuid, false)
				pass(time.Hour)
				read(t, d, uuid)
				if len(m.Ordered()) > 0 {
					t.Fatalf("without an order it was told %v", m.Ordered())
				}
				r.Rest(uuid, true)
				pass(11 * time.Second)
				r.Rest(uuid, true) // it is repeated, and counts from the first time
				wait.Until(t, "the miner sleeps", func() bool { asleep, _, _, _ := m.Seen(); return asleep })
				wait.Until(t, "the driver judges the order", func() bool { return r.Defies(uuid) == "" })
			})
		})
	}
}

// What cannot be stopped is named with its cause; what may only be observed gets no
// order at all.
func TestWhoDoesNotObeyIsNamed(t *testing.T) {
	t.Parallel()
	wrong := control.Logins{{Family: parse.Antminer, Login: control.Login{User: "root", Password: "no"}}}
	for name, tt := range map[string]struct {
		logins   control.Logins
		stubborn bool
		cause    workload.DefianceCause
	}{
		"no login":    {nil, false, workload.NoLogin},
		"wrong login": {wrong, false, workload.WrongLogin},
		"stubborn":    {logins, true, workload.SleepRefused},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				m := model(t, parse.Antminer)
				m.Stubborn = tt.stubborn
				d, uuid, pass := joined(t, m, tt.logins)
				r := d.(device.Rester)
				r.Rest(uuid, true)
				pass(11 * time.Second)
				if tt.stubborn {
					wait.Until(t, "the miner gets an order", func() bool { return len(m.Ordered()) > 0 })
					pass(21 * time.Second)
				}
				wait.Until(t, "the driver judges the order", func() bool { return r.Defies(uuid) == tt.cause })
				if tt.cause == workload.NoLogin && len(m.Ordered()) > 0 {
					t.Errorf("a miner that is only observed was told %v", m.Ordered())
				}
				wait.Until(t, "the driver sees the change", func() bool {
					s, err := d.Sample(t.Context(), uuid)
					return err == nil && s.Pool == "old.example:3333" && s.Watts == -1
				})
			})
		})
	}
}

// Who refused to sleep is known for it while it mines for us, until it has slept once.
func TestARefusalIsRemembered(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		m := model(t, parse.Antminer)
		m.Stubborn = true
		d, uuid, pass := joined(t, m, logins)
		r := d.(device.Rester)
		r.Rest(uuid, true)
		wait.Until(t, "the miner gets an order", func() bool { return len(m.Ordered()) > 0 })
		pass(21 * time.Second)
		wait.Until(t, "the driver judges the order", func() bool { return r.Defies(uuid) == workload.SleepRefused })
		r.Rest(uuid, false)
		d.(device.UseSetter).SetUse(uuid, device.Activity{Use: workload.Mining})
		pass(time.Hour)
		read(t, d, uuid)
		if c := r.Defies(uuid); c != workload.SleepRefused {
			t.Errorf("an hour later %q", c)
		}
	})
}

// alone is a miner whose server can be closed, so that it falls silent.
func alone(t *testing.T, asleep bool) (s *emulate.Server, d device.Driver, uuid string, pass func(time.Duration)) {
	t.Helper()
	m := model(t, parse.Antminer)
	s, err := emulate.Serve(m, "127.0.0.1", control.Ports{}, emulate.Faults{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.Close() })
	if asleep {
		if err := control.NewMiner(s.Host, s.Ports, control.Identity{Family: parse.Antminer}, m.Login).Send(t.Context(), control.Sleep()); err != nil {
			t.Fatal(err)
		}
	}
	var skipped atomic.Int64
	f := fleet.Start(fleet.Config{Targets: []netip.Addr{netip.MustParseAddr("127.0.0.1")}, Ports: s.Ports, Logins: logins, PollEvery: 200 * time.Millisecond,
		Now: func() time.Time { return time.Now().Add(time.Duration(skipped.Load())) }})
	t.Cleanup(f.Close)
	awaitScan(t, f)
	d = f.Drivers()[0]
	list, err := d.Discover(t.Context())
	if err != nil || len(list) != 1 {
		t.Fatal(list, err)
	}
	return s, d, list[0].UUID, func(by time.Duration) { skipped.Add(int64(by)) }
}

// current is the outcome of a reading that has not grown old, as it may on a busy machine.
func current(t *testing.T, d device.Driver, uuid string) (s workload.Sample, err error) {
	t.Helper()
	wait.Until(t, "the driver sees the change", func() bool {
		s, err = d.Sample(t.Context(), uuid)
		return err == nil || !strings.Contains(err.Error(), "was last read")
	})
	return s, err
}

// silent waits until a reading has failed.
func silent(t *testing.T, d device.Driver, uuid string) {
	t.Helper()
	wait.Until(t, "the driver sees the change", func() bool { _, err := current(t, d, uuid); return err != nil })
}

// A miner that hashed when it was last heard may hash on; one that slept sleeps.
func TestASilentMinerMayHashOn(t *testing.T) {
	t.Parallel()
	s, d, uuid, pass := alone(t, false)
	r := d.(device.Rester)
	s.Close()
	silent(t, d, uuid)
	if c := r.Defies(uuid); c != "" {
		t.Errorf("%s at once: devices restart", c)
	}
	pass(2 * time.Minute)
	if c := r.Defies(uuid); c != workload.NoAnswer {
		t.Errorf("a silent miner defies by %q", c)
	}
}

// What a miner said before ours woke it does not make a sleeper of a silent one.
func TestASilentMinerThatWasWokenMayHash(t *testing.T) {
	t.Parallel()
	s, d, uuid, pass := alone(t, true)
	wait.Until(t, "the driver sees the change", func() bool { s, err := d.Sample(t.Context(), uuid); return err == nil && s.Hashrate == 0 })
	s.Close()
	silent(t, d, uuid)
	d.(device.UseSetter).SetUse(uuid, device.Activity{Use: workload.Mining})
	pass(2 * time.Minute)
	if c := d.(device.Rester).Defies(uuid); c != workload.NoAnswer {
		t.Errorf("it defies by %q", c)
	}
}

// Nor does that it still slept while it woke.
func TestASilentMinerThatSleptAsItWokeMayHash(t *testing.T) {
	t.Parallel()
	s, d, uuid, pass := alone(t, true)
	d.(device.UseSetter).SetUse(uuid, device.Activity{Use: workload.Mining})
	read(t, d, uuid)
	s.Close()
	silent(t, d, uuid)
	pass(2 * time.Minute)
	if c := d.(device.Rester).Defies(uuid); c != workload.NoAnswer {
		t.Errorf("it defies by %q", c)
	}
	// Had it slept since it was parked, it would sleep on.
	d.(device.UseSetter).SetUse(uuid, device.Activity{Use: workload.Parked})
	if c := d.(device.Rester).Defies(uuid); c != workload.NoAnswer {
		t.Errorf("parked, and not heard since, it defies by %q", c)
	}
}

// What steers a device ends by the same order and tells it to sleep. Only where it does
// not, the device is told from here.
func TestASteeredMinerIsToldOnce(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		m := model(t, parse.Whatsminer)
		d, uuid, pass := joined(t, m, logins)
		d.(device.UseSetter).SetUse(uuid, device.Activity{Use: workload.Mining})
		d.(device.Rester).Rest(uuid, true)
		pass(3 * time.Second)
		read(t, d, uuid)
		if told := m.Ordered(); len(told) > 0 {
			t.Fatalf("it was told %v while its process had time to", told)
		}
		pass(8 * time.Second)
		wait.Until(t, "the miner sleeps", func() bool { asleep, _, _, _ := m.Seen(); return asleep })
	})
}

// read waits until what follows from a reading has happened: there is another.
func read(t *testing.T, d device.Driver, uuid string) {
	t.Helper()
	last := workload.Instant(0)
	for range 3 {
		wait.Until(t, "the driver sees the change", func() bool {
			s, err := d.Sample(t.Context(), uuid)
			newer := err == nil && s.At > last
			if newer {
				last = s.At
			}
			return newer
		})
	}
}
