package feed

import (
	"fmt"
	"io"

	"github.com/sluice-project/sluice/workload"
)

// storyDays is how many days the story's prices reach before and after its opening day. Then they repeat.
const storyDays = 35

// storyShape is the usual price of power in each hour of the day in UTC, in USD/MWh.
var storyShape = [24]int64{31, 29, 29, 31, 38, 47, 56, 58, 52, 46, 42, 39, 39, 42, 47, 53, 59, 62, 58, 52, 46, 41, 36, 33}

// A spike lasts for two hours. Its second hour is too dear only for the less efficient miners.
const (
	spikeHour  = 14
	spikePrice = 310
	spikeTail  = 88
	spikeEvery = 6 // On average, one of so many days has a spike.
)

// WriteStoryPrices writes the made-up hourly prices of the demo's story: power in USD/MWh, BTC in
// USD/TH/day and RVN in USD/MH/day. Power is cheap, as in the north of Europe. It has a spike
// in the afternoon of the opening day, and of some others.
func WriteStoryPrices(w io.Writer, opening workload.Instant) error {
	if _, err := fmt.Fprintln(w, "hour_utc,usd_mwh,btc_usd_th_day,rvn_usd_mh_day"); err != nil {
		return err
	}
	rng := splitmix(3)
	anchor := [2]int64{35_000, 14_500}
	micro := anchor
	for day := -storyDays; day < storyDays; day++ {
		percent, spike := rng.between(70, 115), rng.between(1, spikeEvery) == 1
		if day == 0 {
			percent, spike = 100, true
		}
		for hour, usual := range storyShape {
			milli := usual*percent*10 + rng.between(-3000, 3000)
			switch {
			case spike && hour == spikeHour:
				milli = spikePrice * percent * 10
			case spike && hour == spikeHour+1:
				milli = spikeTail * percent * 10
			}
			for k := range micro {
				// A walk of up to 0.5 % an hour that is drawn back to where it began.
				micro[k] += micro[k]*rng.between(-50, 50)/10_000 + (anchor[k]-micro[k])/100
			}
			at := opening - opening%dayMillis + workload.Instant(day*24+hour)*workload.HourMillis
			if _, err := fmt.Fprintf(w, "%s,%s,%s,%s\n", at.Time().Format("2006-01-02T15"),
				workload.Decimal(milli*1000, 2), workload.Decimal(micro[0], 6), workload.Decimal(micro[1], 6)); err != nil {
				return err
			}
		}
	}
	return nil
}
