package api

import (
	"strings"
	"testing"

	"github.com/sluice-project/sluice/scheduler/auth/identity"
)

func TestVitalsHaveTheNamesAndUnitsOfDCGM(t *testing.T) {
	_, body, _ := hall(t).do("GET", "/metrics/devices", identity.Metrics, "")
	const labels = `{gpu="1",UUID="sim-n01/1",device="nvidia1",modelName="RTX 3080",hostname="n01",instance="n01"} `
	for name, value := range map[string]string{"SM_CLOCK": "1710", "MEM_CLOCK": "9501", "CLOCKS_EVENT_REASONS": "136", "ENFORCED_POWER_LIMIT": "320.5",
		"TOTAL_ENERGY_CONSUMPTION": "36000", "ECC_DBE_VOL_TOTAL": "2", "ECC_SBE_VOL_TOTAL": "0", "XID_ERRORS": "48"} {
		if line := "DCGM_FI_DEV_" + name + labels + value + "\n"; !strings.Contains(body, line) {
			t.Errorf("no %s", line)
		}
	}
	if line := `sluice_device_nvlinks_up{device="n01/1",node="n01"} 12`; !strings.Contains(body, line) {
		t.Errorf("no %s", line)
	}
}
