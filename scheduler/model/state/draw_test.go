package state

import (
	"testing"

	"github.com/sluice-project/sluice/test/expect"
)

func TestWhichMeasurementsEachVersionBooks(t *testing.T) {
	type booked struct {
		watts, hash int64
		estimated   bool
	}
	planned, estimated := booked{279, 1e12, false}, booked{279, 1e12, true}
	measured := DeviceDrew{Watts: 200, Hashing: &Hashing{Hashrate: 5}} // The site's PUE is 1.1.
	for name, tc := range map[string]struct {
		version int
		sim     bool
		drew    DeviceDrew
		want    booked
	}{
		"version 4":              {Version4, false, measured, planned},
		"version 11":             {Version11, false, measured, booked{220, 1e12, false}},
		"version 11, unmeasured": {Version11, false, DeviceDrew{}, estimated},
		"version 12":             {Version12, false, measured, booked{220, 5, false}},
		"simulated":              {Version12, true, measured, planned},
		"simulated, unmeasured":  {Version12, true, DeviceDrew{}, planned},
		"no hashes":              {Version12, false, DeviceDrew{Hashing: &Hashing{}}, booked{279, 0, true}},
		"no figures":             {Version12, false, DeviceDrew{Hashing: &Hashing{Lost: true}}, booked{}},
		"only watts":             {Version12, false, DeviceDrew{Watts: 200, Hashing: &Hashing{Lost: true}}, booked{220, 0, false}},
	} {
		t.Run(name, func(t *testing.T) {
			c := upgraded(t, tc.version)
			c.describe("a/0", func(d *Device) { d.Sim = tc.sim })
			c.startMiner("a/0")
			tc.drew.Device, tc.drew.Since = "a/0", c.at
			expect.NoError(t, c.applyUnchecked(Command{Drew: &DevicesDrew{Devices: []DeviceDrew{tc.drew}}}).Err())
			got := c.s.Book.Open.Of("a/0")
			expect.Equal(t, "booked", booked{got.Watts, got.Hash, got.Estimated}, tc.want)
		})
	}
}

func TestAStaleOrNegativeMeasurementIsIgnored(t *testing.T) {
	c := miningCluster(t)
	for name, m := range map[string]DeviceDrew{
		"an earlier use":    {Device: "n1/0", Since: c.at - 1, Watts: 1},
		"an unknown device": {Device: "x/0", Watts: 1},
		"negative watts":    {Device: "n1/0", Since: c.at, Watts: -1},
		"a negative share":  {Device: "n1/0", Since: c.at, NodeWatts: -1},
		"a negative rate":   {Device: "n1/0", Since: c.at, Hashing: &Hashing{Hashrate: -1}},
	} {
		c.ignores(name, Command{Drew: &DevicesDrew{Devices: []DeviceDrew{m}}})
	}
}
