package cuda

import (
	"slices"
	"testing"
)

func TestNumber(t *testing.T) {
	for uuids, visible := range map[string]string{"GPU-b,GPU-a": "0,1", "sim-n1-006": "0", "MIG-a": "MIG-a", "": ""} {
		want := []string{"CUDA_DEVICE_ORDER=PCI_BUS_ID", "CUDA_VISIBLE_DEVICES=" + visible, "NVIDIA_VISIBLE_DEVICES=" + uuids}
		if got := Number(Env(uuids)); !slices.Equal(got, want) {
			t.Errorf("%q: got %q, want %q", uuids, got, want)
		}
	}
}
