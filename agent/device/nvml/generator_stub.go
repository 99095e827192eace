//go:build !cgo || !linux

package nvml

import cdi "tags.cncf.io/container-device-interface/specs-go"

// generateMounts finds nothing in a build that lists no GPU.
func generateMounts(string) ([]*cdi.Mount, error) { return nil, nil }
