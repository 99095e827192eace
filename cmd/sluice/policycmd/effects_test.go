package policycmd

import (
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/sluice-project/sluice/proto/sluicev1"
)

func TestDemandIsReadAsPeopleWriteIt(t *testing.T) {
	inUSD := &sluicev1.SupposedDemand{GpuHoursPerDay: 200, BidMicroPerHour: 1_500_000, Currency: "USD"}
	for text, want := range map[string]*sluicev1.SupposedDemand{
		"200 GPU-h/day at 1.50 USD":                 inUSD,
		"200 more GPU-hours a day at 1.5 usd/GPU-h": inUSD,
		"200 at 1.50":                {GpuHoursPerDay: 200, BidMicroPerHour: 1_500_000},
		"200":                        nil,
		"0 at 1":                     nil,
		"200 at 1,50":                nil,
		"200 GPU-h/week at 1.50 USD": nil,
	} {
		if got, err := parseDemand(text); !proto.Equal(got, want) || (err == nil) != (want != nil) {
			t.Errorf("%q gives %v and %v, want %v", text, got, err, want)
		}
	}
}

func FuzzParseDemand(f *testing.F) {
	f.Add("200 GPU-h/day at 1.50 USD")
	f.Add("99999999999999999999 at 1..5")
	f.Fuzz(func(t *testing.T, text string) {
		if d, err := parseDemand(text); err == nil && (d.GetGpuHoursPerDay() <= 0 || d.GetBidMicroPerHour() <= 0) {
			t.Errorf("%q gives %v, want hours and a bid above 0", text, d)
		}
	})
}
