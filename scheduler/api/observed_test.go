package api

import (
	"strings"
	"testing"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/metering"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

const seenPolicy = `kind: Pool
name: ours
coin: BTC
endpoints: ["stratum+tcp://Ours.example:3333"]
scheme: FPPS
wallet: w
---
kind: DeviceProfile
model: s19
modes: [{algorithm: sha256d, hashrate: 90TH/s, power: 2500W}, {algorithm: sha256d, hashrate: 110TH/s, power: 3250W}]
idle: 25W
`

// What a device is ordered to do and what it is seen to do stand side by side, and watts
// that nobody measures are those of what it is seen to do.
func TestOrderedAndSeenStandSideBySide(t *testing.T) {
	docs, err := config.Parse("p.yaml", []byte(seenPolicy))
	if err != nil {
		t.Fatal(err)
	}
	set := config.NewSet()
	for i := range docs {
		set = set.With(config.Edit{Put: &docs[i]})
	}
	v := state.New().View()
	v.Policy = set
	const tera = int64(1e15)
	for name, tt := range map[string]struct {
		use       workload.UseKind
		edit      func(*state.Device)
		rate      int64
		watts     int64
		pool      string
		seen      string
		draws     int64
		estimated bool
	}{
		"as ordered":          {workload.Mining, nil, 110 * tera, 3300, "ours.example:3333", "", 3300, false},
		"parked, foreign":     {workload.Parked, nil, 110 * tera, -1, "old.example:3333", "still hashes 110 TH/s for another pool", 3250, true},
		"parked, slower":      {workload.Parked, nil, 88 * tera, -1, "ours.example:3333", "still hashes 88 TH/s", 2500, true},
		"on its way, foreign": {workload.Draining, nil, 110 * tera, 3472, "old.example:3333", "still hashes 110 TH/s for another pool", 3472, false},
		"asleep":              {workload.Parked, nil, 0, -1, "", "", 25, true},
		"asleep, no profile":  {workload.Parked, func(d *state.Device) { d.Model = "x" }, 0, -1, "", "", 50, true},
		"hashes, no profile":  {workload.Parked, func(d *state.Device) { d.Model = "x" }, 100 * tera, -1, "", "still hashes 100 TH/s", 3600, true},
		"mining but asleep":   {workload.Mining, nil, 0, 60, "", "does not hash", 60, false},
		"mines for others":    {workload.Mining, nil, 110 * tera, 3300, "old.example:3333", "hashes for another pool", 3300, false},
		"silent":              {workload.Parked, func(d *state.Device) { d.Defies.Cause = workload.NoAnswer }, -1, -1, "", "does not answer, may hash on", 3250, true},
		"a stranger's GPU":    {workload.Parked, func(d *state.Device) { d.Kind, d.Defies.Cause = workload.GPU, workload.OthersWork }, -1, 250, "", "is used by others", 250, false},
		"simulated":           {workload.Parked, func(d *state.Device) { d.Sim = true }, 110 * tera, 25, "", "", 25, false},
	} {
		d := state.Device{Device: workload.Device{ID: "n1/0", Kind: workload.ASIC, Model: "s19"}, Use: workload.Use{Kind: tt.use}}
		if tt.edit != nil {
			tt.edit(&d)
		}
		s := workload.UnknownSample(d.ID, 0)
		s.Hashrate, s.Watts, s.Pool = tt.rate, workload.BoardWatts(tt.watts), tt.pool
		f := metering.NewSnapshot(v, new(fake))
		watts, estimated := f.Watts(&d, s)
		if got := f.Mismatch(&d, s); got != tt.seen || watts != tt.draws || estimated != tt.estimated {
			t.Errorf("%s: %q, %d W, estimated %v", name, got, watts, estimated)
		}
	}
	for _, c := range []workload.DefianceCause{workload.ReadOnly, workload.NoLogin, workload.WrongLogin, workload.SleepRefused, workload.NoAnswer, workload.OthersWork} {
		if d := defies(state.Device{Device: workload.Device{Defies: workload.Defiance{Cause: c}}}); d.Text == "" || d.Next == "" || strings.HasSuffix(d.Text, "obey") {
			t.Errorf("%s: %+v", c, d)
		}
	}
}

func TestAnExplanationFollowsTheVerdict(t *testing.T) {
	const planned, unknown = "It nets 1.", "n1/0 should mine BTC, but nothing shows that it does."
	snap := metering.NewSnapshot(state.New().View(), new(fake))
	d := state.Device{Device: workload.Device{ID: "n1/0"}, Use: workload.Use{Kind: workload.Mining, Option: "BTC"}}
	for name, c := range map[string]struct {
		sample workload.Sample
		want   string
	}{
		"a start":                    {workload.Sample{Verdict: workload.VerdictStarting}, planned},
		"a hung card":                {workload.Sample{Verdict: workload.VerdictNothing}, "n1/0 should mine BTC, but it delivers nothing."},
		"no sample":                  {workload.UnknownSample(d.ID, 0), unknown},
		"an older agent's rate":      {workload.Sample{At: 1, Hashrate: 9}, planned},
		"an older agent has no rate": {workload.Sample{At: 1, Hashrate: -1}, unknown},
	} {
		if got := withDelivery(planned, d, &sluicev1.Gpu{Verdict: string(snap.Verdict(&d, c.sample))}); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestAShortfallIsNamedOnce(t *testing.T) {
	d, g := state.Device{}, &sluicev1.Gpu{UsualHashrate: 1000}
	expect.Equal(t, "without a fault", withDelivery("It mines.", d, g), "It mines. It is below its usual "+workload.FormatHashrate(1000)+".")
	d.SetCondition(workload.FaultLow, "half its rate")
	expect.Equal(t, "with one", withDelivery("It mines.", d, g), "It mines. Its fault: half its rate.")
}
