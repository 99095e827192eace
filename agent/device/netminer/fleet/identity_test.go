package fleet_test

import (
	"bytes"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/sluice-project/sluice/agent/device"
	"github.com/sluice-project/sluice/agent/device/netminer/control"
	"github.com/sluice-project/sluice/agent/device/netminer/emulate"
	"github.com/sluice-project/sluice/agent/device/netminer/fleet"
	"github.com/sluice-project/sluice/agent/device/netminer/minertest"
	"github.com/sluice-project/sluice/agent/device/netminer/parse"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

const (
	first, second, third = minertest.FirstAddr, minertest.SecondAddr, "127.0.0.3"
	// fullyRead is long enough for a scan and a full reading of every miner.
	fullyRead = 6 * time.Minute
)

// lockable is a machine whose owner can change its web password.
type lockable struct {
	*emulate.Model
	locked atomic.Bool
}

func (m *lockable) Web() http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if m.locked.Load() {
			r.Header.Del("Authorization")
			r.Body = http.NoBody // Braiins OS takes its password in the body.
		}
		m.Model.Web().ServeHTTP(w, r)
	})
}

func (m *lockable) setUser(user string) {
	m.Meddle(control.PoolSetting{URL: minertest.OurPools[0].URL, User: user})
}

// plug puts a new machine of the bench's family at an address. Its seat gives its MAC.
func plug(b *minertest.Bench, addr, seat, user string, locked bool) *lockable {
	m := &lockable{Model: minertest.NewModel(b.T, b.Model.Kind, false, seat)}
	m.setUser(user)
	m.locked.Store(locked)
	b.Plug(addr, m)
	return m
}

// meetAndLock lets an agent read the machines and end. Their passwords then change.
func meetAndLock(b *minertest.Bench, machines ...*lockable) {
	d := b.StartFleet()
	time.Sleep(time.Minute)
	d.Close()
	for _, m := range machines {
		m.locked.Store(true)
	}
}

// wantNames checks the UUIDs by address once all miners have been read, and that each has the MAC of its UUID.
func wantNames(b *minertest.Bench, d *fleet.Driver, want map[string]string) {
	b.Helper()
	time.Sleep(fullyRead)
	list, err := d.Discover(b.Ctx)
	expect.Equal(b.T, "the error", err, nil)
	got := map[string]string{}
	for _, dev := range list {
		got[dev.Seat.Address] += dev.UUID
		mac, _ := control.MACOf(dev.UUID)
		expect.Equal(b.T, "the MAC of "+dev.UUID, dev.Seat.MAC, mac)
	}
	expect.Equal(b.T, "the UUIDs by address", got, want)
}

// withHiddenMACs runs a test for each controllable family whose MAC needs a login.
func withHiddenMACs(t *testing.T, test func(*minertest.Bench)) {
	t.Parallel()
	for _, family := range []parse.Family{parse.Antminer, parse.Braiins} {
		t.Run(string(family), func(t *testing.T) { minertest.OnBench(t, family, false, test) })
	}
}

func TestAChangedPasswordMakesNoSecondDevice(t *testing.T) {
	withHiddenMACs(t, func(b *minertest.Bench) {
		one, two := plug(b, first, "one", "acme", false), plug(b, second, "two", "acme", false)
		meetAndLock(b, one, two)
		for _, user := range []string{"acme", "thief.1", "thief.1"} {
			one.setUser(user)
			d := b.StartFleet()
			wantNames(b, d, map[string]string{first: one.UUID(), second: two.UUID()})
			expect.Equal(b.T, "the reported user", d.Slots(one.UUID()).List()[0].User, user)
			d.Close()
		}
	})
}

func TestAChangedPasswordIsReportedUnderASteadyRun(t *testing.T) {
	withHiddenMACs(t, func(b *minertest.Bench) {
		m := plug(b, first, "one", "acme.1", false)
		meetAndLock(b, m)
		d := b.StartFleet()
		defer d.Close()
		isReported := func() bool { return d.Outside(m.UUID()).Refused.Has(workload.FaultLoginRefused) }
		expect.Equal(b.T, "the fault without a run", isReported(), false)
		d.SetUse(m.UUID(), device.Activity{Use: workload.Mining})
		time.Sleep(90 * time.Second)
		expect.Equal(b.T, "the fault under a run", isReported(), true)
		m.locked.Store(false)
		d.SetUse(m.UUID(), device.Activity{Use: workload.Mining})
		for range fullyRead / time.Second {
			if time.Sleep(time.Second); isReported() {
				b.Fatal("got the fault under a run with the right password, want none")
			}
		}
	})
}

func TestAMachineKeepsItsMACWithoutItsLineOfTheLogins(t *testing.T) {
	withHiddenMACs(t, func(b *minertest.Bench) {
		m := plug(b, first, "one", "acme", false)
		meetAndLock(b)
		targets, _ := fleet.Targets(first)
		f := fleet.Start(fleet.Config{Targets: targets, Memory: b.Memory, Dial: b.Dial})
		defer f.Close()
		wantNames(b, f.Drivers()[1].(*fleet.Driver), map[string]string{first: m.UUID()})
	})
}

func TestTheFirstStartAfterAnUpgradeKnowsItsMachines(t *testing.T) {
	withHiddenMACs(t, func(b *minertest.Bench) {
		steered, watched := plug(b, first, "one", "acme", false), plug(b, second, "two", "acme.2", false)
		d := b.StartFleet()
		env, err := d.Equip(steered.UUID())
		expect.Equal(b.T, "the error", err, nil)
		d.Close()
		b.FormerRuns = [][]string{{"PATH=/bin"}, env}
		meetAndLock(b, steered, watched)
		expect.Equal(b.T, "the error", os.Remove(filepath.Join(string(b.Memory), "machines.json")), nil)
		d = b.StartFleet()
		defer d.Close()
		wantNames(b, d, map[string]string{first: steered.UUID(), second: watched.UUID()})
	})
}

func TestADamagedRecordIsRebuilt(t *testing.T) {
	withHiddenMACs(t, func(b *minertest.Bench) {
		m := plug(b, first, "one", "acme.1", false)
		meetAndLock(b, m)
		expect.Equal(b.T, "the error", os.WriteFile(filepath.Join(string(b.Memory), "machines.json"), []byte(`{"x":`), 0o600), nil)
		d := b.StartFleet()
		defer d.Close()
		wantNames(b, d, map[string]string{first: m.UUID()})
	})
}

func TestTheLogSaysWhenTheRecordCannotBeKept(t *testing.T) {
	t.Parallel()
	for _, blocked := range []bool{false, true} {
		minertest.OnBench(t, parse.Antminer, false, func(b *minertest.Bench) {
			m := plug(b, first, "one", "acme.1", false)
			if blocked {
				expect.NoError(b.T, os.MkdirAll(filepath.Join(string(b.Memory), "machines.json", "in the way"), 0o700))
			}
			var log bytes.Buffer
			targets, _ := fleet.Targets(first)
			f := fleet.Start(fleet.Config{Targets: targets, Logins: control.Logins{{Family: parse.Antminer, Login: m.Login}},
				Memory: b.Memory, Dial: b.Dial, Log: slog.New(slog.NewTextHandler(&log, nil))})
			wantNames(b, f.Drivers()[0].(*fleet.Driver), map[string]string{first: m.UUID()})
			f.Close()
			for _, message := range []string{"last addresses cannot be read", "addresses are not saved"} {
				if got := strings.Contains(log.String(), message); got != blocked {
					b.Errorf("%q is in the log: got %t, want %t\n%s", message, got, blocked, &log)
				}
			}
		})
	}
}

// withSerial is a stock Antminer that shows a serial number without a login.
type withSerial struct {
	*lockable
	serial string
}

func (m withSerial) RPC() func([]byte) []byte {
	return func(request []byte) []byte {
		return []byte(strings.Replace(string(m.lockable.RPC()(request)), `"fan_num"`, `"miner_id":"`+m.serial+`","fan_num"`, 1))
	}
}

func TestEvidenceOfAnotherMachineCounts(t *testing.T) {
	t.Parallel()
	const byAddress = control.AddressPrefix + first
	for name, replace := range map[string]func(b *minertest.Bench, known *lockable) (want map[string]string){
		"another family": func(b *minertest.Bench, known *lockable) map[string]string {
			other := &lockable{Model: minertest.NewModel(b.T, parse.Braiins, false, "other")}
			other.Name = known.Name
			other.locked.Store(true)
			b.Plug(first, other)
			return map[string]string{first: byAddress}
		},
		"another model": func(b *minertest.Bench, _ *lockable) map[string]string {
			plug(b, first, "other", "acme.1", true).Name = "Antminer S21"
			return map[string]string{first: byAddress}
		},
		"another serial number": func(b *minertest.Bench, _ *lockable) map[string]string {
			b.Plug(first, withSerial{plug(b, first, "other", "acme.1", true), "sn2"})
			return map[string]string{first: "asic-sn2"}
		},
		"the known machine shows its MAC elsewhere": func(b *minertest.Bench, known *lockable) map[string]string {
			plug(b, first, "other", "acme.1", true)
			b.Plug(second, known)
			return map[string]string{first: byAddress, second: known.UUID()}
		},
		"the known machine shows its serial number elsewhere": func(b *minertest.Bench, known *lockable) map[string]string {
			plug(b, first, "other", "acme.1", true)
			known.locked.Store(true)
			known.setUser("acme")
			b.Plug(second, withSerial{known, "sn1"})
			return map[string]string{first: byAddress, second: known.UUID()}
		},
		"the known machine shows its worker name elsewhere": func(b *minertest.Bench, known *lockable) map[string]string {
			plug(b, first, "other", "bolt.1", true)
			known.locked.Store(true)
			b.Plug(second, known)
			return map[string]string{first: byAddress, second: known.UUID()}
		},
	} {
		t.Run(name, func(t *testing.T) {
			minertest.OnBench(t, parse.Antminer, false, func(b *minertest.Bench) {
				known := plug(b, first, "one", "acme.1", false)
				b.Plug(first, withSerial{known, "sn1"})
				meetAndLock(b)
				want := replace(b, known)
				for range 2 {
					d := b.StartFleet()
					wantNames(b, d, want)
					d.Close()
				}
			})
		})
	}
}

func TestAWorkerNameFollowsALockedMachine(t *testing.T) {
	withHiddenMACs(t, func(b *minertest.Bench) {
		one, two := plug(b, first, "one", "acme.1", false), plug(b, second, "two", "bolt.1", false)
		meetAndLock(b, one, two)
		d := b.StartFleet()
		defer d.Close()
		b.Plug(first, two)
		b.Plug(second, one)
		for range fullyRead / time.Second {
			time.Sleep(time.Second)
			if got := d.Slots(one.UUID()).List()[0].User + " " + d.Slots(two.UUID()).List()[0].User; got != "acme.1 bolt.1" {
				b.Fatalf("got the users %s, want each machine's own", got)
			}
		}
		wantNames(b, d, map[string]string{first: two.UUID(), second: one.UUID()})
		b.Plug(second, nil)
		b.Plug(third, one)
		wantNames(b, d, map[string]string{first: two.UUID(), third: one.UUID()})
	})
}

func TestAnAddressStandsForTheLastMachineThere(t *testing.T) {
	withHiddenMACs(t, func(b *minertest.Bench) {
		for _, seat := range []string{"one", "two", "one"} {
			m := plug(b, first, seat, "acme", false)
			meetAndLock(b, m)
			d := b.StartFleet()
			wantNames(b, d, map[string]string{first: m.UUID()})
			d.Close()
		}
	})
}

func TestOnlyAWorkerNameOfItsOwnMovesAnIdentity(t *testing.T) {
	t.Parallel()
	for name, users := range map[string][2]string{"no worker name": {"acme", "bolt"}, "a shared one": {"acme.1", "acme.1"}} {
		t.Run(name, func(t *testing.T) {
			minertest.OnBench(t, parse.Antminer, false, func(b *minertest.Bench) {
				meetAndLock(b, plug(b, first, "one", users[0], false), plug(b, second, "two", users[1], false))
				b.Plug(first, nil)
				b.Plug(second, nil)
				plug(b, third, "other", users[0], true)
				d := b.StartFleet()
				defer d.Close()
				wantNames(b, d, map[string]string{third: control.AddressPrefix + third})
			})
		})
	}
}

func TestACopiedWorkerNameTakesNoIdentity(t *testing.T) {
	withHiddenMACs(t, func(b *minertest.Bench) {
		one, two := plug(b, first, "one", "acme.1", false), plug(b, second, "two", "acme.2", false)
		meetAndLock(b, one, two)
		d := b.StartFleet()
		two.setUser("acme.1")
		want := map[string]string{first: one.UUID(), second: two.UUID()}
		wantNames(b, d, want)
		b.Plug(first, nil)
		wantNames(b, d, want)
		d.Close()
		d = b.StartFleet()
		defer d.Close()
		wantNames(b, d, map[string]string{second: two.UUID()})
	})
}

func TestAWrongAssumptionWritesNothingAndIsCorrected(t *testing.T) {
	withHiddenMACs(t, func(b *minertest.Bench) {
		known := plug(b, first, "one", "acme.1", false)
		meetAndLock(b)
		other := plug(b, first, "other", "bolt.1", true)
		d := b.StartFleet()
		defer d.Close()
		wantNames(b, d, map[string]string{first: known.UUID()})
		steer := func() error {
			s := control.Session{Miner: b.Miner(), Pools: minertest.OurPools}
			s.Miner.UUID = known.UUID()
			return s.Run(b.Ctx)
		}
		expect.Equal(b.T, "a refused login ends the run", control.IsLoginError(steer()), true)
		other.locked.Store(false)
		expect.Equal(b.T, "the error of a run with the right password", steer(), nil)
		wantNames(b, d, map[string]string{first: other.UUID()})
		expect.Equal(b.T, "the orders", len(other.Ordered()), 0)
		expect.Equal(b.T, "the user of the absent machine", d.Slots(known.UUID()).List()[0].User, "acme.1")
	})
}

func TestAMachineThatWasLockedAtFirstKeepsItsSlot(t *testing.T) {
	withHiddenMACs(t, func(b *minertest.Bench) {
		m := plug(b, first, "one", "acme.1", true)
		d := b.StartFleet()
		defer d.Close()
		set := device.NewSet("n1", []device.Driver{d}, nil, 0)
		for _, want := range []string{control.AddressPrefix + first, m.UUID()} {
			for range fullyRead / time.Second {
				time.Sleep(time.Second)
				set.Discover(b.Ctx)
				if slots := set.PoolSlots("n1/0"); len(set.Devices()) > 0 && slots == workload.UnreadSlots {
					b.Fatalf("got %q for %v, want its pools", slots, set.Slots())
				}
			}
			expect.Equal(b.T, "the slots", set.Slots(), map[string]int{want: 0})
			m.locked.Store(false)
		}
	})
}
