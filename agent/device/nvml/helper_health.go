//go:build cgo && linux

package nvml

import (
	"github.com/NVIDIA/go-nvml/pkg/nvml"
)

func (h *helper) hasAnyVersion(symbol string) bool {
	return h.has(symbol+"_v3") || h.has(symbol+"_v2") || h.has(symbol)
}

// describeFabric asks whether the GPU has joined its NVLink fabric. Drivers before the versioned call have
// only the first one.
func (h *helper) describeFabric(dev nvml.Device, d *described) {
	if h.has("nvmlDeviceGetGpuFabricInfoV") {
		if info, ret := dev.GetGpuFabricInfoV().V2(); ret == nvml.SUCCESS {
			d.Fabric = fabric{State: int(info.State), Status: int(info.Status), Clique: info.CliqueId}
			return
		}
	}
	if h.has("nvmlDeviceGetGpuFabricInfo") {
		if info, ret := dev.GetGpuFabricInfoV().V1(); ret == nvml.SUCCESS {
			d.Fabric = fabric{State: int(info.State), Status: int(info.Status), Clique: info.CliqueId}
		}
	}
}

// addCard adds to the reply about a MIG instance what only its card reports.
func (h *helper) addCard(q request, r *reply) {
	if q.Parent == "" {
		return
	}
	whole := request{UUID: q.Parent, PCI: q.PCI, Index: q.Index}
	card, ret := h.device(whole)
	if ret != nvml.SUCCESS {
		r.Reading.Worst = worse(r.Reading.Worst, int(ret))
		return
	}
	v, ret := card.GetPowerUsage()
	get(&r.Reading.Worst, &r.Reading.PowerMW, v, ret)
	v, ret = card.GetTemperature(nvml.TEMPERATURE_GPU)
	get(&r.Reading.Worst, &r.Reading.Celsius, v, ret)
	if r.Facts != nil {
		d := h.describe(card, whole)
		r.Facts.Card, r.Reading.Worst = &d.facts, worse(r.Reading.Worst, d.worst)
	}
}
