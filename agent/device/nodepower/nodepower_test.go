package nodepower

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/sluice-project/sluice/workload"
)

func writeFiles(t *testing.T, files map[string]string) string {
	t.Helper()
	root := t.TempDir()
	for name, text := range files {
		path := filepath.Join(root, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text+"\n"), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	return root
}

// wantReading checks a reading. A want of 0 stands for a refusal with a next step.
func wantReading(t *testing.T, name string, meter Meter, want int64) {
	t.Helper()
	got, err := meter(t.Context())
	refused := workload.KindOf(err) == workload.Unavailable && workload.NextOf(err) != ""
	if got != want || refused != (want == 0) {
		t.Errorf("%s: got %d W, %v, want %d W", name, got, err, want)
	}
}

func TestACPI(t *testing.T) {
	type files = map[string]string
	for name, tt := range map[string]struct {
		files files
		want  int64
	}{
		"in the class":  {files{"hwmon1/name": "power_meter", "hwmon1/power1_average": "412000000", "hwmon1/power1_average_interval": "1000"}, 412},
		"in the device": {files{"hwmon1/device/name": "power_meter", "hwmon1/device/power1_average": "412000000"}, 412},
		"beside a GPU and a battery": {files{"hwmon0/name": "amdgpu", "hwmon0/power1_average": "9000000", "hwmon1/name": "power_meter", "hwmon1/power1_average": "412000000",
			"hwmon2/name": "power_meter", "hwmon2/power1_average": "5000000", "hwmon2/power1_is_battery": "1"}, 412},
		"none":    {nil, 0},
		"two":     {files{"hwmon0/name": "power_meter", "hwmon0/power1_average": "9000000", "hwmon1/name": "power_meter", "hwmon1/power1_average": "9000000"}, 0},
		"slow":    {files{"hwmon0/name": "power_meter", "hwmon0/power1_average": "9000000", "hwmon0/power1_average_interval": "300000"}, 0},
		"zero":    {files{"hwmon0/name": "power_meter", "hwmon0/power1_average": "0"}, 0},
		"unknown": {files{"hwmon0/name": "power_meter", "hwmon0/power1_average": "4294967295000"}, 0},
		"empty":   {files{"hwmon0/name": "power_meter", "hwmon0/power1_average": ""}, 0},
	} {
		wantReading(t, name, ACPI(writeFiles(t, tt.files)), tt.want)
	}
}

const dcmiReading = `
    Instantaneous power reading:                  5210 Watts
    Minimum during sampling period:                  6 Watts
    Maximum during sampling period:               9304 Watts
    Average power reading over sample period:     4900 Watts
    IPMI timestamp:                           Mon Jan  5 10:00:01 2026
    Sampling period:                          00000001 Seconds.
    Power reading state is:                   activated
`

func TestIPMI(t *testing.T) {
	answer := func(text string) string { return `[ "$*" = "dcmi power reading" ] && echo '` + text + `'` }
	for name, tt := range map[string]struct {
		script string
		want   int64
	}{
		"reading":     {answer(dcmiReading), 5210},
		"deactivated": {answer(strings.Replace(dcmiReading, "activated", "deactivated", 1)), 0},
		"zero":        {answer(strings.Replace(dcmiReading, "5210", "0", 1)), 0},
		"other text":  {answer("usage"), 0},
		"no device":   {"echo 'Could not open device' >&2; exit 1", 0},
	} {
		dir := writeFiles(t, map[string]string{"ipmitool": "#!/bin/sh\n" + tt.script})
		wantReading(t, name, IPMI(filepath.Join(dir, "ipmitool")), tt.want)
	}
	wantReading(t, "no program", IPMI(filepath.Join(t.TempDir(), "ipmitool")), 0)
}

func FuzzParseDCMI(f *testing.F) {
	f.Add(dcmiReading)
	f.Fuzz(func(t *testing.T, out string) {
		if watts, err := parseDCMI(out); err == nil && (watts <= 0 || watts > maxMachineWatts) {
			t.Errorf("%q gives %d W", out, watts)
		}
	})
}

func TestSharesAddUp(t *testing.T) {
	kinds := []workload.Device{{Kind: workload.GPU, Model: "H100"}, {Kind: workload.GPU, Model: "H100", Partitioned: true},
		{Kind: workload.GPU, Model: "H100 MIG 2g.20gb"}, {Kind: workload.GPU, Model: "RTX 3090 1of3"}, {Kind: workload.ASIC}}
	rapid.Check(t, func(t *rapid.T) {
		load := Load{Devices: rapid.SliceOfN(rapid.SampledFrom(kinds), 1, 12).Draw(t, "devices"), Working: map[workload.DeviceID]bool{}}
		for i := range load.Devices {
			load.Devices[i].ID = workload.NewDeviceID("n1", i)
			load.Working[load.Devices[i].ID] = rapid.Bool().Draw(t, "works")
		}
		draw := workload.NodeDraw{Idle: workload.BoardWatts(rapid.Int64Range(0, 2000).Draw(t, "idle"))}
		draw.Busy = draw.Idle + workload.BoardWatts(rapid.Int64Range(1, 2000).Draw(t, "rise"))
		shares := load.Shares(1777, draw)
		Divide(draw, load.Devices)
		var sum workload.NodeDraw
		var measured int64
		for _, d := range load.Devices {
			sum.Idle, sum.Busy, measured = sum.Idle+d.NodeDraw.Idle, sum.Busy+d.NodeDraw.Busy, measured+shares[d.ID]
		}
		if sum.Busy != draw.Busy || sum.Idle < draw.Idle || sum.Idle > sum.Busy || measured != 1777 {
			t.Fatalf("the shares add up to %v and %d W, want %v and 1777 W", sum, measured, draw)
		}
	})
}

func TestGPUWattsNeedEveryCard(t *testing.T) {
	load := Load{Devices: []workload.Device{{ID: "n/0", Kind: workload.GPU}, {ID: "n/1", Kind: workload.GPU, Model: "H100 MIG 2g.20gb"}, {ID: "n/2", Kind: workload.ASIC}},
		Watts: map[workload.DeviceID]int64{"n/0": 300, "n/1": -1, "n/2": 3500}}
	if got, known := load.GPUWatts(); got != 300 || !known {
		t.Errorf("got %d W, %v, want 300 W", got, known)
	}
	load.Watts["n/0"] = -1
	if got, known := load.GPUWatts(); known {
		t.Errorf("got %d W, want no figure", got)
	}
}

func TestPeaks(t *testing.T) {
	var p Peaks
	now, stated := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC), workload.NodeDraw{Idle: 1500, Busy: 3500}
	for _, tt := range []struct {
		name       string
		after      time.Duration
		level      int
		own        int64
		lasts      time.Duration
		idle, busy int64
	}{
		{"the statement serves at first", 0, 0, 1000, time.Minute, 1500, 3500},
		{"rest is measured", 0, 0, 1000, time.Minute, 1000, 3500},
		{"full load is measured", 0, 8, 2990, 2 * time.Minute, 1000, 3000},
		{"the meter lags behind a stop", 0, 0, 9000, 10 * time.Second, 1000, 3000},
		{"the lag leaves no trace", 0, 0, 1000, 2 * time.Minute, 1000, 3000},
		{"the fans run fast at half load", 0, 4, 2195, 2 * time.Minute, 1400, 3000},
		{"a peak outlasts its week", 8 * 24 * time.Hour, 4, 1500, 2 * time.Minute, 1400, 3000},
		{"and then ends", 8 * 24 * time.Hour, 4, 1500, 2 * time.Minute, 1000, 3000},
	} {
		now = now.Add(tt.after)
		for end := now.Add(tt.lasts); now.Before(end); now = now.Add(5 * time.Second) {
			p.Observe(tt.own, tt.level, now)
		}
		if got, want := p.Draw(stated), (workload.NodeDraw{Idle: workload.BoardWatts(tt.idle), Busy: workload.BoardWatts(tt.busy)}); got != want {
			t.Errorf("%s: got %v, want %v", tt.name, got, want)
		}
	}
}
