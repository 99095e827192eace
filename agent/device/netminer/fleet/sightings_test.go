package fleet

import (
	"net/netip"
	"testing"
	"time"

	"github.com/sluice-project/sluice/agent/device/netminer/control"
	"github.com/sluice-project/sluice/agent/device/netminer/parse"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

const knownMAC = "02:00:00:00:00:01"

var here, elsewhere = netip.MustParseAddr("127.0.0.1"), netip.MustParseAddr("127.0.0.2")

func newEntry() *minerEntry {
	return &minerEntry{addr: here, miner: control.NewMiner(here.String(), control.Ports{}, control.Identity{Family: parse.Antminer},
		control.Login{Password: "root"})}
}

func TestOnlyAReadingWithTheMACChangesWhatIsKnownOfAMachine(t *testing.T) {
	before := sighting{Address: elsewhere, Family: parse.Braiins, Model: "old", Serial: "sn1", Slots: "old"}
	moved := sighting{Address: here, LastSlots: "new", Family: parse.Braiins, Model: "old", Serial: "sn1", Slots: "old"}
	partly := sighting{Address: here, LastSlots: "new", Family: parse.Antminer, Model: "old", Serial: "sn1", Slots: "new"}
	for name, c := range map[string]struct {
		before sighting
		edit   func(*minerEntry)
		want   sighting
	}{
		"a complete reading": {before, func(*minerEntry) {}, sighting{here, "new", parse.Antminer, "new", "sn2", "new"}},
		"an assumed MAC":     {before, func(k *minerEntry) { k.evidence = bySerial }, moved},
		"a missed reply":     {before, func(k *minerEntry) { k.report.Missed = true }, partly},
		"a partial reply":    {before, func(k *minerEntry) { k.report.Partial = true }, partly},
		"a sleep":            {before, func(k *minerEntry) { k.report.State = parse.StateAsleep }, partly},
		"a first sleep": {sighting{}, func(k *minerEntry) { k.report.State = parse.StateAsleep },
			sighting{here, "new", parse.Antminer, "new", "sn2", "new"}},
		"a twin":              {before, func(k *minerEntry) { k.duplicateOf = elsewhere.String() }, before},
		"no MAC at its place": {sighting{Address: here, Model: "old"}, func(k *minerEntry) { k.report.MAC = "" }, sighting{Model: "old"}},
	} {
		k := newEntry()
		k.uuid = "uuid"
		k.evidence = byMAC
		k.report = parse.Report{MAC: knownMAC, Model: "new", Serial: "sn2", State: parse.StateMining}
		c.edit(k)
		f := &Fleet{sightings: map[string]sighting{knownMAC: c.before}, slotsByUUID: map[string]workload.PoolSlots{k.uuid: "new"},
			sighted: make(chan struct{}, 1)}
		f.recordSighting(k)
		expect.Equal(t, name, f.sightings, map[string]sighting{knownMAC: c.want})
		expect.Equal(t, name+": to be saved", len(f.sighted) > 0, c.want != c.before)
	}
}

func TestWhichReadingCannotBeFromASightedMachine(t *testing.T) {
	known := sighting{Family: parse.Antminer, Model: "S21", Serial: "sn1"}
	for name, c := range map[string]struct {
		report parse.Report
		want   bool
	}{
		"nothing is shown":          {parse.Report{}, false},
		"another spelling":          {parse.Report{Model: "s21", Serial: "SN1"}, false},
		"another model":             {parse.Report{Model: "S19"}, true},
		"a partial reading's model": {parse.Report{Model: "S19", Partial: true}, false},
		"its serial number":         {parse.Report{Serial: "sn2", Partial: true}, true},
	} {
		expect.Equal(t, name, known.contradicts(parse.Antminer, &c.report), c.want)
		expect.Equal(t, name+", of which nothing is known", sighting{}.contradicts(parse.Antminer, &c.report), false)
	}
}

func TestANewMinerWaitsForAMissedMACOnlyForAWhile(t *testing.T) {
	first, missed := time.Unix(1000, 0), &parse.Report{Missed: true}
	k := &minerEntry{noMACSince: first}
	expect.Equal(t, "just before and at the timeout", []bool{k.awaitsMAC(missed, first.Add(macTimeout-1)), k.awaitsMAC(missed, first.Add(macTimeout))},
		[]bool{true, false})
	expect.Equal(t, "with all replies", k.awaitsMAC(&parse.Report{}, first), false)
	expect.Equal(t, "with its MAC", k.awaitsMAC(&parse.Report{MAC: knownMAC, Missed: true}, first), false)
	expect.Equal(t, "with a name", (&minerEntry{uuid: "uuid"}).awaitsMAC(missed, first), false)
}
