package wire

import (
	"testing"

	pb "github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/test/expect"
)

func TestBriefPreviewKeepsMissedTargets(t *testing.T) {
	p := &pb.PolicyPlan{
		Targets: []*pb.TargetStatus{{Code: "TARGET_MET"}, {Code: "TARGET_CONFLICT"}},
		Week:    &pb.DayCost{Targets: []*pb.TargetOutcome{{MissedMs: 1}, {}}},
	}
	var minor []bool
	for _, line := range PreviewLines(p) {
		if line.Label == "target" || line.Label == "share" {
			minor = append(minor, line.Minor)
		}
	}
	expect.Equal(t, "minor lines", minor, []bool{true, false, false, true})
}

func TestSummaryNamesOnlyAKnownCost(t *testing.T) {
	stop := func(n int64) []*pb.PlannedEffect {
		return []*pb.PlannedEffect{{Kind: "stop", Devices: n, When: "soon"}}
	}
	for want, p := range map[string]*pb.PolicyPlan{
		"Soon, 1 device will stop mining. The change costs about 0.0012 USD/h.": {Effects: stop(1), CostMicroPerHour: 1200},
		"Soon, 2 devices will stop mining. The change gains about 1.50 USD/h.":  {Effects: stop(2), CostMicroPerHour: -1_500_000},

		"Soon, 3 devices will stop mining.": {Effects: stop(3), CostMicroPerHour: 1200, Unpriced: []string{"north"}},
		"Soon, 4 devices will stop mining.": {Effects: stop(4), CostMicroPerHour: 1200, BelowResolution: true},
		"":                                  {CostMicroPerHour: 1200},
	} {
		p.Currency = "USD"
		DescribePlan(p)
		expect.Equal(t, "summary", p.Summary, want)
	}
}

func TestOptionsAreSpelledOut(t *testing.T) {
	expect.Equal(t, "a miner", SpellUse("mining RVN#rigel"), "mining RVN with rigel")
	expect.Equal(t, "a mode", SpellUse("mining BTC#1"), "mining BTC in mode 2")
}

func TestAGainIsNoCost(t *testing.T) {
	verb, text := DescribePlanCost(&pb.PolicyPlan{Currency: "USD", CostMicroPerHour: 1_500_000,
		Week: &pb.DayCost{Known: true, Cost: -4_470_000, Prices: "known prices"}})
	expect.Equal(t, "words", verb+" "+text, "gains 4.47 USD over the next 7 days, at known prices; a loss of 1.50 USD/h in this hour")
}

func TestAFreeDayHidesNoCost(t *testing.T) {
	p := &pb.PolicyPlan{Week: &pb.DayCost{Known: true, Cost: 1}, FirstDays: []*pb.DayCost{{Known: true, Date: "2030-01-01"}}}
	expect.Equal(t, "first label", PreviewLines(p)[0].Label, "costs")
}
