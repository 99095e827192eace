package workload

import (
	"fmt"
	"testing"
)

func TestMatchModels(t *testing.T) {
	fleet := []ModelName{"A100-SXM4-80GB", "GH200", "H100 80GB HBM3", "H100 80GB HBM3 MIG 1g.10gb", "H100 PCIe", "L40S", "RTX 3080", "RTX 3080 Ti"}
	for name, want := range map[ModelName]string{
		"H100": "[H100 80GB HBM3 H100 PCIe]", "h100-80gb": "[H100 80GB HBM3]", "NVIDIA H100 PCIe": "[H100 PCIe]", "A100 80GB": "[A100-SXM4-80GB]",
		"RTX 3080": "[RTX 3080]", "rtx 3080": "[RTX 3080]", "3080": "[RTX 3080 RTX 3080 Ti]", "3080ti": "[RTX 3080 Ti]",
		"1g.10gb": "[H100 80GB HBM3 MIG 1g.10gb]", "h100_1g.10gb": "[H100 80GB HBM3 MIG 1g.10gb]", "a100_1g.10gb": "[]",
		"A10": "[]", "H200": "[]", "L40": "[]", "NVIDIA": "[]", "-": "[]",
	} {
		if got := fmt.Sprint(MatchModels(name, fleet)); got != want {
			t.Errorf("%s: got %s, want %s", name, got, want)
		}
	}
}
