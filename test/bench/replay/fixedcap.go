package main

import (
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/sluice-project/sluice/scheduler/replay"
	"github.com/sluice-project/sluice/scheduler/replay/scenario"
)

// recordedMonths is how many months of the recording follow a whole month.
const recordedMonths = 10

// fixedCap holds Sluice against an operator who runs only the ASIC models that would have earned their demand charge
// at last month's power prices. Each seed is one hall in one of the recorded months. Sluice must not net less.
func (r *recorded) fixedCap() (line string, met bool, err error) {
	var gains []float64
	var capped float64
	var broken int64
	for seed := *first; seed < *first+*seeds; seed++ {
		own, other, err := r.playFixedCap(seed)
		if err != nil {
			return "", false, err
		}
		net := func(o *replay.Outcome) float64 { return float64(replay.PerYear(o.Net(), len(o.Hours))) / 1e6 }
		gains = append(gains, net(own)-net(other))
		capped += net(other) / float64(*seeds)
		broken += own.Broken.Sum()
		if *each {
			fmt.Fprintf(os.Stderr, "fixedcap %2d capped %8.0f, gain %+7.0f\n", seed, net(other), net(own)-net(other))
		}
	}
	gain, _ := interval(gains)
	line = fmt.Sprintf("%d\t%.0f\t%+.0f\t%+.0f\t%s\t\t\t%d", len(gains), capped, gain, slices.Min(gains), percentOf(gains, capped), broken)
	return line, broken == 0 && gain >= 0, nil
}

func (r *recorded) playFixedCap(seed int) (own, capped *replay.Outcome, err error) {
	in, err := r.hall("asics", seed)
	if err != nil {
		return nil, nil, err
	}
	begins, err := time.Parse("2006-01-02T15", r.power[1][0])
	if err != nil {
		return nil, nil, err
	}
	month := time.Date(begins.Year(), begins.Month()+time.Month(1+seed%recordedMonths), 1, 0, 0, 0, 0, time.UTC)
	in.Quota, in.DemandCharge = "", fmt.Sprint(10+seed%11, " USD/kW")
	// A hashprice of 40 to 55 USD/PH/day leaves some models near their charge, where the choice matters.
	in.Hashprice, err = r.write("steady.csv", steadyHashprice(month, 0.040+0.001*float64(seed*7%16)))
	if err != nil {
		return nil, nil, err
	}
	in.From, in.To = month.Format(time.DateOnly), month.AddDate(0, 1, -1).Format(time.DateOnly)
	s, err := scenario.Load(in)
	if err != nil {
		return nil, nil, err
	}
	if own, err = playAll(s.Scene, replay.Sluice); err != nil {
		return nil, nil, err
	}
	capped, err = playAll(s.Scene, replay.WithoutSluice)
	return own, capped, err
}

// steadyHashprice returns a file with one hashprice for a month.
func steadyHashprice(from time.Time, usdPerTHDay float64) string {
	text := "date,usd_per_th_day\n"
	for day := range 32 {
		text += fmt.Sprintf("%s,%.3f\n", from.AddDate(0, 0, day).Format(time.DateOnly), usdPerTHDay)
	}
	return text
}

func playAll(s replay.Scene, strategy replay.Strategy) (*replay.Outcome, error) {
	return replay.Play(s, strategy, func() error { return nil })
}
