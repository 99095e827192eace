package config

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"
	_ "time/tzdata"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

const scheduleSites = `{kind: Site, name: delhi, zone: Asia/Kolkata, tariff: flat, power: {cap: 1MW}}
---
{kind: Site, name: texas, zone: America/Chicago, tariff: flat, power: {cap: 1MW}}
---
{kind: Tariff, name: flat, currency: USD, bands: [{price: 0.05 USD/kWh}]}
---
`

func scheduledPolicy(t *testing.T, documents ...string) *Set {
	t.Helper()
	docs, err := Parse("p.yaml", []byte(scheduleSites+strings.Join(documents, "\n---\n")))
	expect.NoError(t, err)
	return NewSet(docs...)
}

func instantOf(t *testing.T, text string) workload.Instant {
	t.Helper()
	at, err := time.Parse(time.RFC3339, text)
	expect.NoError(t, err)
	return workload.InstantOf(at)
}

func TestAStepBeginsOnItsDayAndNotBefore(t *testing.T) {
	written := scheduledPolicy(t,
		"{kind: Target, name: ai, scope: {site: texas}, measure: power, use: training, min: 20%, max: 60%, schedule: [{from: 2030-04-01, min: 35%}]}",
		"{kind: Tenant, name: nova, borrow: 1 GPU, schedule: [{from: 2030-04-01, guarantee: 8 GPU}, {from: 2030-05-01, guarantee: 0 GPU, borrow: 0 GPU}]}")
	for at, want := range map[string]string{
		"2030-03-31T18:59:59Z": "20% to 60%, 1 GPUs", // Delhi's day began half an hour ago, but the hour belongs to March.
		"2030-03-31T19:00:00Z": "20% to 60%, 9 GPUs",
		"2030-04-01T04:59:59Z": "20% to 60%, 9 GPUs",
		"2030-04-01T05:00:00Z": "35% to 60%, 9 GPUs",
		"2031-01-01T00:00:00Z": "35% to 60%, 0 GPUs",
	} {
		policy := written.At(instantOf(t, "2040-01-01T00:00:00Z")).At(instantOf(t, at)).With(Edit{Delete: &Key{KindCoin, "none"}})
		d, _ := policy.Lookup(Key{KindTarget, "ai"})
		quota, limited := policy.Tenant("nova").Quota()
		expect.Equal(t, at, fmt.Sprintf("%s to %s, %d GPUs", d.Target.Min, d.Target.Max, quota), want)
		expect.Equal(t, at+": limited", limited, true)
		expect.Equal(t, at+": the same pointer", policy.At(instantOf(t, at)) == policy, true)

		got, _ := json.Marshal(policy)
		stored, _ := json.Marshal(written)
		expect.Equal(t, at+": stored form", string(got), string(stored))
		d, _ = policy.Get(Key{KindTarget, "ai"})
		expect.Equal(t, at+": written minimum", d.Target.Min.String(), "20%")
	}
}

func TestFaultsOfSchedules(t *testing.T) {
	const target = "{kind: Target, name: ai, measure: power, use: training, min: 20%, max: 50%, "
	const rack = "machines: [{site: texas}]"
	for documents, want := range map[string]string{
		target + "schedule: [{from: 2030-04-01, min: 5%}, {from: 2030-04-01, min: 6%}]}":     "schedule[1]: must begin after the entry before it",
		target + "schedule: [{from: 2030-04-01}]}":                                           "schedule[0]: changes nothing",
		target + "schedule: [{from: 2030-04-01, min: 60%}]}":                                 "schedule[0].min: 60% is above max 50%",
		target + "schedule: [{from: 2030-04-01, min: 1kW}]}":                                 "has another unit",
		target + "schedule: [{from: 2030-04-01, min: 5%, until: 2030-05-01}]}":               "schedule[0]: changes more than min and max",
		target + "schedule: [{from: 2030-04-01, min: 5%, use: mining}]}":                     "schedule[0].use: begins a whole new target",
		target + "schedule: [{from: 2030-04-01, min: 5%, use: tenant/x, measure: devices}]}": `schedule[0].use: there is no Tenant named "x"`,
		target + "until: 2030-03-01, schedule: [{from: 2030-04-01, min: 5%}]}":               "schedule[0].from: 2030-04-01 is after the target's last day",
		target + "from: 2030-05-01, schedule: [{from: 2030-04-01, min: 5%}]}":                "schedule[0].from: 2030-04-01 is not after the target's first day",
		"{kind: Tenant, name: a, schedule: [{from: 2030-04-01}]}":                            "schedule[0]: changes nothing",
		"{kind: Tenant, name: a, schedule: [{noMachines: true, " + rack + "}]}":              "schedule[0].noMachines: contradicts machines",
		"{kind: Tenant, name: a, schedule: [{from: 2030-04-01, machines: [{site: paris}]}]}": `schedule[0].machines[0].site: there is no Site named "paris"`,
		"{kind: Tenant, name: a, " + rack + ", schedule: [{from: 2030-04-02, noMachines: true}]}\n---\n" +
			"{kind: Tenant, name: b, schedule: [{from: 2030-04-01, " + rack + "}]}": `schedule[0].machines[0]: names machines that tenant "a" has, too, from 2030-04-01 on`,
		"{kind: Tenant, name: a, " + rack + ", schedule: [{from: 2030-04-01, noMachines: true}]}\n---\n" +
			"{kind: Tenant, name: b, schedule: [{from: 2030-04-01, " + rack + "}]}": "[]",
	} {
		docs, err := Parse("p.yaml", []byte(scheduleSites+documents))
		got := fmt.Sprint(err)
		if err == nil {
			got = fmt.Sprint(Validate(NewSet(docs...)))
		}
		if !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s", documents, got, want)
		}
	}
}

func dayOfQuarter(n int) Date {
	return Date(time.Date(2030, 4, 1+n, 0, 0, 0, 0, time.UTC).Format(time.DateOnly))
}

func drawTarget(random *rand.Rand, day int) Target {
	t := Target{Use: []string{"training", "mining"}[random.IntN(2)], Measure: []Measure{MeasurePower, MeasureRevenue}[random.IntN(2)],
		Per: []string{"", "month"}[random.IntN(2)], Tier: random.IntN(3), From: dayOfQuarter(day), Min: &Bound{Value: random.Int64N(50) * 10_000}}
	switch random.IntN(4) {
	case 0:
		t.Max = &Bound{Value: 900_000}
	case 1:
		t.Until = dayOfQuarter(day + random.IntN(30))
	case 2:
		t.Glide = []GlidePoint{{t.From, Bound{}}, {dayOfQuarter(day + 20), *t.Min}}
		t.Min = nil
	}
	return t
}

// termsOn describes what a target asks for on a day.
func termsOn(t *Target, day Date) string {
	begins, _ := day.Begins(time.UTC)
	t = t.On(day)
	bounds := t.BoundsAt(begins, time.UTC)
	if !bounds.Any() {
		return "nothing"
	}
	return fmt.Sprint(t.Use, t.Measure, t.Per, t.Tier, bounds.Min, bounds.Max)
}

func TestATargetEnteredAheadEqualsOneEnteredOnEachDay(t *testing.T) {
	for seed := range uint64(200) {
		random := rand.New(rand.NewPCG(seed, 1))
		daily := new(drawTarget(random, 0))
		ahead, changes := daily, map[int]Target{}
		for range 6 { // The steps come in any order, and may replace each other.
			day := 1 + random.IntN(89)
			changes[day] = drawTarget(random, day)
			ahead = ahead.ReplacedBy(changes[day], dayOfQuarter(0))
		}
		docs, err := Parse("t.yaml", Render(Document{Kind: KindTarget, Name: "ai", Target: ahead}))
		expect.NoError(t, err)
		for n := range 90 {
			day := dayOfQuarter(n)
			if next, changed := changes[n]; changed {
				daily = daily.ReplacedBy(next, day)
			}
			expect.Equal(t, fmt.Sprint("seed ", seed, " on ", day), termsOn(docs[0].Target, day), termsOn(daily, day))
		}
	}
}

func TestReplacingATarget(t *testing.T) {
	share := func(percent int64, from Date) Target {
		return Target{Use: "training", Measure: MeasurePower, Min: &Bound{Value: percent * 10_000}, From: from}
	}
	const today = "2030-01-01"
	planned := new(share(20, "")).ReplacedBy(share(35, "2030-04-01"), today)
	for name, tt := range map[string]struct {
		got  *Target
		want string // It has the minimums of January, March and April.
	}{
		"a later day":                {planned, "20% 20% 35%"},
		"today keeps the later step": {planned.ReplacedBy(share(25, ""), today), "25% 25% 35%"},
		"a plan that begins later":   {new(share(20, "2030-03-01")).ReplacedBy(share(35, "2030-04-01"), today), "<nil> 20% 35%"},
		"the same terms, postponed":  {new(share(20, "2030-03-01")).ReplacedBy(share(20, "2030-04-01"), today), "<nil> <nil> 20%"},
		"an earlier beginning":       {new(share(20, "2030-04-01")).ReplacedBy(share(30, "2030-03-01"), today), "<nil> 30% 30%"},
	} {
		var got []string
		for _, day := range []Date{today, "2030-03-01", "2030-04-01"} {
			begins, _ := day.Begins(time.UTC)
			got = append(got, fmt.Sprint(tt.got.On(day).BoundsAt(begins, time.UTC).Min))
		}
		expect.Equal(t, name, strings.Join(got, " "), tt.want)
	}
}

func TestALaterBoundKeepsItsUseWhenTodaysTermsChange(t *testing.T) {
	stored := Target{Use: "training", Measure: MeasurePower, Min: &Bound{Value: 1}, Schedule: []TargetStep{{From: "2030-04-01", Min: &Bound{Value: 2}}}}
	got := stored.ReplacedBy(Target{Use: "mining", Measure: MeasurePower, Max: &Bound{Value: 3}}, "2030-01-01")
	expect.Equal(t, "April", termsOn(got, "2030-04-01"), termsOn(&stored, "2030-04-01"))
}

func TestALaterBoundInheritsOnlyTermsThatCountTheSameAndLast(t *testing.T) {
	const april = "2030-04-01"
	stored := Target{Use: "training", Measure: MeasurePower, Min: &Bound{Value: 1}, Schedule: []TargetStep{{From: april, Min: &Bound{Value: 2}}}}
	for name, tt := range map[string]struct {
		change   func(*Target)
		inherits bool
	}{
		"terms without an end":       {func(*Target) {}, true},
		"terms that end on that day": {func(t *Target) { t.Until = april }, true},
		"terms that end before it":   {func(t *Target) { t.Until = "2030-03-31" }, false},
		"another use":                {func(t *Target) { t.Use = "mining" }, false},
		"another measure":            {func(t *Target) { t.Measure = MeasureRevenue }, false},
		"another unit":               {func(t *Target) { t.Min.Unit = UnitWatt }, false},
	} {
		next := Target{Use: "training", Measure: MeasurePower, Min: &Bound{Value: 3}, Tier: 1}
		tt.change(&next)
		want := stored
		if tt.inherits {
			want.Tier = next.Tier
		}
		expect.Equal(t, name, termsOn(stored.ReplacedBy(next, "2030-01-01"), april), termsOn(&want, april))
	}
}

func TestALaterTargetKeepsOnlyEarlierTermsThatStillCount(t *testing.T) {
	const today = "2030-02-01"
	next := Target{Use: "training", Measure: MeasurePower, Min: &Bound{Value: 2}, From: "2030-04-01"}
	for name, tt := range map[string]struct {
		change func(*Target)
		kept   bool
	}{
		"they end today":           {func(t *Target) { t.Until = today }, true},
		"they ended yesterday":     {func(t *Target) { t.Until = "2030-01-31" }, false},
		"the same, in force today": {func(t *Target) { t.From = today }, true},
		"the same, from tomorrow":  {func(t *Target) { t.From = "2030-02-02" }, false},
		"others from the same day": {func(t *Target) { t.From, t.Tier = next.From, 1 }, false},
		"ended, but with a new step": {func(t *Target) {
			t.Until, t.Schedule = "2030-01-15", []TargetStep{stepTo(&Target{Use: "mining", From: "2030-03-01"})}
		}, true},
	} {
		stored := next
		stored.From = "2030-01-01"
		tt.change(&stored)
		want := next.From
		if tt.kept {
			want = stored.From
		}
		expect.Equal(t, name+": the first day", stored.ReplacedBy(next, today).From, want)
	}
}

func TestATargetListsTheDaysOnWhichItChanges(t *testing.T) {
	target := Target{Use: "training", Measure: MeasurePower, From: "2030-01-01", Until: "2030-12-31",
		Glide: []GlidePoint{{"2030-01-01", Bound{Value: 1}}, {"2030-02-01", Bound{Value: 2}}, {"2030-05-01", Bound{Value: 3}}},
		Schedule: []TargetStep{
			{From: "2030-04-01", Min: &Bound{Value: 4}}, // It ends the path before its point in May.
			{From: "2030-06-01", Use: "mining", Measure: MeasurePower, Until: "2030-09-01", Glide: []GlidePoint{{"2030-07-01", Bound{Value: 5}}}},
		}}
	expect.Equal(t, "changes", target.ChangeDays(), []Date{"2030-01-01", "2030-02-01", "2030-04-01", "2030-06-01", "2030-07-01"})
	expect.Equal(t, "last days", target.LastDays(), []Date{"2030-12-31", "", "2030-09-01"})
}

func TestAssigningAStepKeepsTheOrderOfDates(t *testing.T) {
	d, _ := scheduledPolicy(t, "{kind: Tenant, name: nova, schedule: [{guarantee: 0 GPU}, {from: 2030-09-01, guarantee: 0 GPU}]}").Get(Key{KindTenant, "nova"})
	for _, text := range []string{"schedule[2030-06-01].guarantee=2 GPU", "schedule[from=2030-03-01].guarantee=1 GPU", "schedule[2030-06-01].guarantee=3 GPU"} {
		expect.NoError(t, d.Assign(text))
	}
	expect.Equal(t, "days", d.StepDays(), []Date{"", "2030-03-01", "2030-06-01", "2030-09-01"})
	expect.Equal(t, "the guarantee in June", d.Tenant.On("2030-06-01").Guarantee, 3)
}

func BenchmarkPolicyWithTheLongestSchedule(b *testing.B) {
	target := &Target{Use: "training", Measure: MeasurePower, Min: &Bound{}}
	for n := range maxSteps {
		target.Schedule = append(target.Schedule, TargetStep{From: dayOfQuarter(7 * n), Min: &Bound{Value: int64(n)}})
	}
	policy := NewSet(Document{Kind: KindTarget, Name: "ai", Target: target})
	end, _ := LastDay.Begins(time.UTC)
	for b.Loop() {
		policy.At(end)
	}
}

// wantFault checks that parsing or validation finds a fault in some documents, or none for "".
func wantFault(t *testing.T, documents, want string) {
	t.Helper()
	docs, err := Parse("p.yaml", []byte(scheduleSites+documents))
	got := ""
	if err != nil {
		got = err.Error()
	} else if issues := Validate(NewSet(docs...)); len(issues) > 0 {
		got = fmt.Sprint(issues)
	}
	if (got == "") != (want == "") || !strings.Contains(got, want) {
		t.Errorf("%.300s: got the fault %q, want %q", documents, got, want)
	}
}

func TestEachStepIsCheckedWithTheTermsBeforeIt(t *testing.T) {
	const target = "{kind: Target, name: ai, measure: power, use: training, min: 20%, max: 50%, "
	const whole = "{from: 2030-04-01, use: mining, measure: devices"
	for documents, want := range map[string]string{
		target + "from: 2030-04-01, schedule: [{from: 2030-04-01, min: 5%}]}":                     "is not after the target's first day",
		target + "until: 2030-04-01, schedule: [{from: 2030-04-01, min: 5%}]}":                    "",
		target + "schedule: [{from: 2030-04-01, max: 30%}, {from: 2030-05-01, min: 40%}]}":        "schedule[1].min: 40% is above max 30%",
		target + "schedule: [" + whole + "}]}":                                                    "schedule[0]: needs min, max or glide",
		target + "schedule: [" + whole + ", min: 5%, until: 2030-03-01}]}":                        "schedule[0].until: 2030-03-01 is before from 2030-04-01",
		target + "schedule: [{from: 2030-04-01, use: coin/X, measure: devices, min: 5%}]}":        `schedule[0].use: there is no Coin named "X"`,
		"{kind: Tenant, name: a, schedule: [{from: 2030-04-02, borrow: 1 GPU}, {borrow: 1 GPU}]}": "schedule[1]",
	} {
		wantFault(t, documents, want)
	}
}

func TestAScheduleHasALimitedNumberOfSteps(t *testing.T) {
	for count, want := range map[int]string{maxSteps: "", maxSteps + 1: "remove those that are over"} {
		var steps []string
		for n := range count {
			steps = append(steps, "{from: "+string(dayOfQuarter(n))+", borrow: 1 GPU}")
		}
		wantFault(t, "{kind: Tenant, name: a, schedule: ["+strings.Join(steps, ",\n")+"]}", want)
	}
}

const (
	steppedTarget = "{kind: Target, name: ai, measure: power, use: training, min: 20%, schedule: [{from: 2030-04-01, min: 5%}, {from: 2030-06-01, min: 6%}]}"
	steppedTenant = "{kind: Tenant, name: nova, guarantee: 9 GPU, schedule: [{from: 2030-04-01, guarantee: 2 GPU}, {from: 2030-05-01, guarantee: 4 GPU}]}"
)

var (
	aiTarget   = Key{KindTarget, "ai"}
	novaTenant = Key{KindTenant, "nova"}
)

func TestRemovingAStepLeavesTheOthersAndTheOriginal(t *testing.T) {
	set := scheduledPolicy(t, steppedTarget, steppedTenant)
	for key, later := range map[Key]Date{aiTarget: "2030-06-01", novaTenant: "2030-05-01"} {
		d, _ := set.Get(key)
		without, found := d.WithoutStep("2030-04-01")
		expect.Equal(t, "the days left", []any{without.StepDays(), found}, []any{[]Date{later}, true})
		same, found := d.WithoutStep("2030-04-02")
		expect.Equal(t, "without a step that it lacks", []any{same.StepDays(), found}, []any{[]Date{"2030-04-01", later}, false})
	}
}

func TestTheComingStepsOfAllDocumentsAreListedByTime(t *testing.T) {
	set := scheduledPolicy(t, steppedTarget, steppedTenant)
	may, june := instantOf(t, "2030-04-30T19:00:00Z"), instantOf(t, "2030-05-31T18:30:00Z") // The first site is in Delhi.
	expect.Equal(t, "just before May", set.StepsAfter(may-1), []Step{{novaTenant, "2030-05-01", may}, {aiTarget, "2030-06-01", june}})
	expect.Equal(t, "in May", set.StepsAfter(may), []Step{{aiTarget, "2030-06-01", june}})
	expect.Equal(t, "the next step", []workload.Instant{set.At(may - 1).NextStep(), set.At(june).NextStep()}, []workload.Instant{may, Never})
	for _, plain := range []*Set{nil, scheduledPolicy(t)} {
		expect.Equal(t, "without schedules", []any{plain.StepsAfter(0), plain.NextStep()}, []any{[]Step(nil), Never})
	}
	rules := Rules{Set: set}.AsOf(may)
	expect.Equal(t, "the rules of May", []int64{int64(rules.At), int64(rules.Tenant("nova").Guarantee)}, []int64{int64(may), 4})
}

func TestADiffNamesAStepByItsDay(t *testing.T) {
	after := scheduledPolicy(t, strings.Replace(steppedTenant, "4 GPU", "5 GPU", 1))
	expect.Equal(t, "the path", Diff(scheduledPolicy(t, steppedTenant), after)[0].Fields[0].Path, "schedule[2030-05-01].guarantee")
}
