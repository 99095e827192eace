package state

import (
	"fmt"
	"testing"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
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

func TestAnAttemptsPeakDrawIsThatOfItsBusiestNode(t *testing.T) {
	for version, want := range map[int]workload.BoardWatts{Version16: 300, Version17: 350} {
		c := upgraded(t, version)
		devices := []workload.DeviceID{"a/0", "a/1", "b/0", "b/1"}
		for _, id := range devices {
			c.describe(id, func(d *Device) { d.Sim = false })
		}
		job := c.running(devices)
		drew := func(id workload.DeviceID, watts workload.BoardWatts) DeviceDrew {
			return DeviceDrew{Device: id, Since: c.device(id).Since, Watts: watts}
		}
		c.do(Command{Drew: &DevicesDrew{Devices: []DeviceDrew{drew("a/0", 300), drew("a/1", 400), drew("b/0", 200)}}})
		c.do(Command{Drew: &DevicesDrew{Devices: []DeviceDrew{drew("a/1", 100)}}})
		a := c.newest(job)
		expect.Equal(t, fmt.Sprint("version ", version, ": peak and present mean"), []workload.BoardWatts{a.PeakDraw, c.s.MeanDraw(a)},
			[]workload.BoardWatts{want, 200})
	}
}

func TestOnlyARealJobAtFullSpeedShowsItsDraw(t *testing.T) {
	for name, tc := range map[string]struct {
		edit func(*Device)
		want workload.BoardWatts
	}{
		"full speed":    {func(*Device) {}, 300},
		"a loose cap":   {func(d *Device) { d.Work = Work{PowerCap: 400, LooseCap: true} }, 300},
		"a power limit": {func(d *Device) { d.Work.PowerCap = 300 }, 0},
		"simulated":     {func(d *Device) { d.Sim = true }, 0},
		"unsettled":     {func(d *Device) { d.Assigned = useParked }, 0},
		"parked":        {func(d *Device) { *d = Device{Use: useParked, Assigned: useParked, Draw: 20} }, 0},
	} {
		training := workload.Use{Kind: workload.Training, Job: 1}
		d := Device{Use: training, Assigned: training, Draw: 300}
		tc.edit(&d)
		expect.Equal(t, name, d.JobDraw(), tc.want)
	}
}
