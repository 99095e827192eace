//go:build cgo && linux

package nvml

import "github.com/NVIDIA/go-nvml/pkg/nvml"

// offsets sets the offsets that differ from want, and reads both. A device without offsets reports zeros.
func (h *helper) offsets(dev nvml.Device, want *offsets) reply {
	var have, to offsets
	if want != nil {
		to = *want
	}
	for _, c := range []struct {
		name string
		get  func() (int, nvml.Return)
		set  func(int) nvml.Return
		have *int
		want int
	}{{"GpcClkVfOffset", dev.GetGpcClkVfOffset, dev.SetGpcClkVfOffset, &have.Core, to.Core}, {"MemClkVfOffset", dev.GetMemClkVfOffset, dev.SetMemClkVfOffset, &have.Memory, to.Memory}} {
		ret := nvml.ERROR_NOT_SUPPORTED
		if h.has("nvmlDeviceGet"+c.name) && h.has("nvmlDeviceSet"+c.name) {
			*c.have, ret = c.get()
		}
		if ret == nvml.SUCCESS && want != nil && *c.have != c.want {
			if ret = c.set(c.want); ret == nvml.SUCCESS {
				*c.have, ret = c.get()
			}
		}
		if ret != nvml.SUCCESS && (ret != nvml.ERROR_NOT_SUPPORTED || c.want != 0) {
			return reply{Ret: int(ret)}
		}
	}
	return reply{Offsets: &have}
}
