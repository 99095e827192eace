package wire

import (
	"strings"
	"testing"

	pb "github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/test/expect"
)

func TestACostIsAnAmountWithItsPeriod(t *testing.T) {
	for _, c := range []struct {
		cost   *pb.DayCost
		period CostPeriod
		want   string
	}{
		{&pb.DayCost{Known: true, Cost: 5_490_000}, NextWeek, "5.49 USD over the next 7 days, at known prices"},
		{&pb.DayCost{Known: true, Cost: -1_350_000}, FirstDay, "a gain of 1.35 USD that day, at known prices"},
		{&pb.DayCost{Known: true, Cost: 4000, UntilMs: 1_799_000}, Total, "0.0040 USD in total (30 m), at known prices"},
		{&pb.DayCost{Known: true, UntilMs: 1_800_000, Path: true, SampledDays: 2}, Total,
			"nothing in total (30 m) to the end of the path, estimated from 2 days at known prices"},
		{&pb.DayCost{}, NextDay, "an unknown amount over the next 24 hours, as energy has no price in some hour"},
	} {
		c.cost.Prices = "known prices"
		if got := DescribeCost(c.cost, "USD", c.period); got != c.want {
			t.Errorf("got %q, want %q", got, c.want)
		}
	}
}

func TestAnEstimateDoesNotVouchForATarget(t *testing.T) {
	for missed, want := range map[int64]string{0: "cannot tell whether it holds", 3_600_000: "missed for about 1 h"} {
		if got := DescribeShare(&pb.TargetOutcome{MissedMs: missed, CountedMs: 7_200_000}, true); !strings.Contains(got, want) {
			t.Errorf("got %q, want %q in it", got, want)
		}
	}
}

func TestATotalCostEndsWithTheTargetsPeriod(t *testing.T) {
	cost := &pb.DayCost{Known: true, UntilMs: 1_800_000, TargetPeriod: true, Path: true, ExactPrices: true}
	expect.Equal(t, "the cost", DescribeCost(cost, "USD", Total), "nothing in total (30 m) to the end of the target's period")
}
