package control_test

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/agent/device/netminer/control"
	"github.com/sluice-project/sluice/agent/device/netminer/minertest"
	"github.com/sluice-project/sluice/agent/device/netminer/parse"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

var (
	ownBackup = control.PoolSetting{URL: "stratum+tcp://backup.example:3333", User: "w.own"}
	firstPool = minertest.OurPools[0]
)

// slotsIn returns a machine's slots without repetitions, as an Avalon fills free ones with its first pool.
func slotsIn(b *minertest.Bench) (slots []string) {
	_, pools, _, _ := b.Model.Seen()
	for i, p := range pools {
		if i == 0 || !control.SameEndpoint(p.URL, pools[0].URL) {
			slots = append(slots, p.User+" at "+workload.HostPort(p.URL))
		}
	}
	return slots
}

func keepingBackups(pools ...control.PoolSetting) control.Session {
	return control.Session{Pools: pools, Account: "w", BackupAccounts: []string{"w"}, Yields: true}
}

func TestABackupPoolSurvivesTheFirstWakeAndTakesOver(t *testing.T) {
	minertest.EachFamily(t, func(b *minertest.Bench) {
		b.Model.Meddle(firstPool, ownBackup)
		steerFor(b, keepingBackups(firstPool))()
		defer steerFor(b, keepingBackups(firstPool))()
		want := []string{"w.1 at a.example:3333", "w.own at backup.example:3333"}
		expect.Equal(b.T, "slots after a sleep", slotsIn(b), want)
		orders := len(b.Model.Ordered())
		b.Model.OnSpare.Store(true)
		time.Sleep(10 * time.Minute)
		expect.Equal(b.T, "orders while it works for its backup pool", len(b.Model.Ordered()), orders)
	})
}

func TestWhichBackupPoolsStay(t *testing.T) {
	minertest.OnBench(t, parse.Antminer, false, func(b *minertest.Bench) {
		const first, spare, backup = "w.1 at a.example:3333", "w.1 at b.example:3333", "w.own at backup.example:3333"
		b.Model.Meddle(control.PoolSetting{URL: "stratum+tcp://old.example:3333", User: "w.1"}, stranger, ownBackup)
		for _, step := range []struct {
			name   string
			before func()
			pools  []control.PoolSetting
			want   []string
		}{
			{"a takeover", func() {}, minertest.OurPools[:1], []string{first, backup}},
			{"a backup pool in the policy", func() {}, minertest.OurPools, []string{first, spare, backup}},
			{"its removal", func() {}, minertest.OurPools[:1], []string{first, backup}},
			{"a workshop's pools", func() { b.Model.Meddle(stranger) }, minertest.OurPools[:1], []string{first, backup}},
			{"a technician's removal", func() { b.Model.Meddle(firstPool) }, minertest.OurPools[:1], []string{first}},
		} {
			step.before()
			steerFor(b, keepingBackups(step.pools...))()
			expect.Equal(t, "slots after "+step.name, slotsIn(b), step.want)
		}
	})
}

func TestAnEarlierReleasesSparePoolIsNoBackupPool(t *testing.T) {
	minertest.OnBench(t, parse.Antminer, false, func(b *minertest.Bench) {
		steerFor(b, control.Session{Pools: minertest.OurPools})()
		defer steerFor(b, keepingBackups(firstPool))()
		expect.Equal(t, "slots", slotsIn(b), []string{"w.1 at a.example:3333"})
	})
}

func TestANewOwnerGetsThePoolsThatSluiceReplaced(t *testing.T) {
	minertest.EachFamily(t, func(b *minertest.Bench) {
		b.Model.Meddle(stranger)
		steerFor(b, keepingBackups(firstPool))()
		steerFor(b, control.Session{Removes: "w"})()
		expect.Equal(b.T, "slots", slotsIn(b), []string{"other.1 at other.example:3333"})
		b.Model.Meddle(firstPool)
		defer steerFor(b, control.Session{Removes: "w"})()
		expect.Equal(b.T, "slots that somebody else has written", slotsIn(b), []string{"w.1 at a.example:3333"})
	})
}

func TestAStrangerLeavesABackupSlot(t *testing.T) {
	minertest.OnBench(t, parse.Antminer, false, func(b *minertest.Bench) {
		b.Model.Meddle(firstPool, stranger)
		s := keepingBackups(firstPool)
		s.Removes = "other"
		defer steerFor(b, s)()
		expect.Equal(t, "slots", slotsIn(b), []string{"w.1 at a.example:3333"})
	})
}

func TestTheFleetReportsPoolsAndNoPassword(t *testing.T) {
	minertest.EachFamily(t, func(b *minertest.Bench) {
		d := b.StartFleet()
		defer d.Close()
		expect.Equal(b.T, "an unknown machine", d.Slots("asic-unknown"), workload.UnreadSlots)
		secret := firstPool
		secret.Password = "secret"
		b.Model.Meddle(secret, ownBackup)
		time.Sleep(70 * time.Second)
		want := []workload.PoolSlot{{Pool: "a.example:3333", User: "w.1"}, {Pool: "backup.example:3333", User: "w.own"}}
		expect.Equal(b.T, "slots", d.Slots(b.Model.UUID()).List(), want)
	})
}

func TestErasedPoolsAreReportedAndRestored(t *testing.T) {
	minertest.OnBench(t, parse.Antminer, false, func(b *minertest.Bench) {
		d := b.StartFleet()
		defer d.Close()
		b.Model.Meddle(firstPool, ownBackup)
		time.Sleep(70 * time.Second)
		b.Model.Meddle()
		time.Sleep(2 * time.Minute)
		expect.Equal(t, "slots while it may be starting", len(d.Slots(b.Model.UUID()).List()), 2)
		time.Sleep(3 * time.Minute)
		expect.Equal(t, "slots afterwards", d.Slots(b.Model.UUID()), workload.BlankSlots)

		b.Model.Meddle(firstPool, ownBackup)
		defer steerFor(b, keepingBackups(firstPool))()
		want := slotsIn(b)
		b.Model.Meddle()
		time.Sleep(2 * time.Minute)
		expect.Equal(t, "its pools while it may be starting", slotsIn(b), nil)
		time.Sleep(4 * time.Minute)
		expect.Equal(t, "its pools afterwards", slotsIn(b), want)
	})
}
