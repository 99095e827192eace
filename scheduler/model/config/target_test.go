package config_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/config"
)

func TestBoundsAreReadAndStored(t *testing.T) {
	for text, want := range map[string]string{
		"20 %":         "200000", // Older servers read a share.
		"0.2 MW":       `{"value":200000,"unit":"W"}`,
		"16\u00a0gpus": `{"value":16,"unit":"GPU"}`,
	} {
		b, err := config.ParseBound(text)
		got, _ := json.Marshal(b)
		var back config.Bound
		if err != nil || string(got) != want || json.Unmarshal(got, &back) != nil || back != b {
			t.Errorf("%s: got %s (%v), which reads as %v; want %s", text, got, err, back, want)
		}
	}
}

func TestTargetsThatMakeNoSense(t *testing.T) {
	for keys, want := range map[string]string{
		"measure: devices, min: 200kW":                  "needs measure: power",
		"measure: devices, min: 16":                     "neither a share",
		"measure: devices, min: 1.5 GPUs":               "neither a share",
		"measure: power, min: -1kW":                     "negative",
		"measure: devices, min: 4 GPUs, max: 50%":       "another unit",
		"measure: devices, min: 4 GPUs, max: 2 GPUs":    "above max",
		"measure: devices, min: 4 GPUs, total: devices": "contradicts",
		"measure: devices, min: 4 ASICs":                "run no jobs",
		"measure: revenue, min: 5%, total: cap":         "needs measure: power",
	} {
		if _, err := config.Parse("t.yaml", []byte("{kind: Target, name: t, use: training, "+keys+"}")); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: got %v, want %q", keys, err, want)
		}
	}
}
