//go:build cgo && linux

package nvml

/*
#cgo LDFLAGS: -ldl
#define _GNU_SOURCE
#include <dlfcn.h>

// supported_clocks lists a GPU's memory clocks, or its core clocks at a memory clock that is not 0. It
// returns their number, which is 0 if the library has no list.
static unsigned supported_clocks(unsigned index, unsigned memory, unsigned *list, unsigned size) {
	int (*handle)(unsigned, void **) = dlsym(RTLD_DEFAULT, "nvmlDeviceGetHandleByIndex_v2");
	int (*memories)(void *, unsigned *, unsigned *) = dlsym(RTLD_DEFAULT, "nvmlDeviceGetSupportedMemoryClocks");
	int (*cores)(void *, unsigned, unsigned *, unsigned *) = dlsym(RTLD_DEFAULT, "nvmlDeviceGetSupportedGraphicsClocks");
	void *device;
	if (!handle || !memories || !cores || handle(index, &device)) return 0;
	return (memory ? cores(device, memory, &size, list) : memories(device, &size, list)) ? 0 : size;
}
*/
import "C"

import (
	"cmp"
	"slices"
	"unsafe"
)

// maxSteps is more than the number of clock steps of any GPU.
const maxSteps = 1024

// supportedClocks lists a GPU's memory clocks, or its core clocks at a memory clock that is not 0. It calls
// the library itself, because go-nvml's wrappers of both functions pass no room for a list.
func supportedClocks(index int, memory uint32) []uint32 {
	list := make([]uint32, maxSteps)
	n := C.supported_clocks(C.unsigned(index), C.unsigned(memory), (*C.unsigned)(unsafe.Pointer(&list[0])), maxSteps)
	return list[:min(int(n), maxSteps)]
}

// nearestClocks moves both clocks to the nearest steps that a GPU supports.
func nearestClocks(index int, want clocks) clocks {
	memories := supportedClocks(index, 0)
	if len(memories) == 0 {
		return want
	}
	memory := nearest(memories, want.Memory)
	cores := supportedClocks(index, cmp.Or(memory, slices.Max(memories)))
	return clocks{Core: nearest(cores, want.Core), Memory: memory}
}

// nearest returns the step that is closest to mhz, or the lower of two. It keeps 0, which unlocks a clock.
func nearest(steps []uint32, mhz uint32) uint32 {
	if mhz == 0 || len(steps) == 0 {
		return mhz
	}
	distance := func(step uint32) uint32 { return max(step, mhz) - min(step, mhz) }
	return slices.MinFunc(steps, func(a, b uint32) int { return cmp.Or(cmp.Compare(distance(a), distance(b)), cmp.Compare(a, b)) })
}
