//go:build cgo && linux

package nvml

import (
	"encoding/json"
	"os"
	"testing"

	"github.com/sluice-project/sluice/agent/device"
	"github.com/sluice-project/sluice/agent/device/checkup"
	"github.com/sluice-project/sluice/agent/device/devicetest"
)

// TestRealGPU runs the checks of `sluice agent check` and the conformance suite on the GPUs of this
// machine. It changes power limits and clocks and puts them back.
func TestRealGPU(t *testing.T) {
	if os.Getenv("SLUICE_TEST_GPU") == "" {
		t.Skip("make test-gpu runs it where there is a GPU")
	}
	d := New(Config{})
	defer d.Close()
	node := thisNode()
	node.OwnAccounts = true
	report, err := node.Run(t.Context(), d, func(dev checkup.Device) { t.Logf("%+v", dev) })
	if err != nil || report.Failed() {
		t.Errorf("got %v and the driver %+v, want no failed check", err, report.Driver)
	}
	data, err := json.MarshalIndent(report, "", "  ")
	if err != nil {
		t.Fatal(err)
	}
	if path := os.Getenv("SLUICE_GPU_REPORT"); path != "" {
		if err := os.WriteFile(path, data, 0o644); err != nil {
			t.Error(err)
		}
	}
	replay(t, data)
	devicetest.Exercise(t, func(*testing.T) device.Driver { return New(Config{}) })
}
