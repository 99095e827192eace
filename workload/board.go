package workload

import "strings"

// Board tells a node that one of its ASICs has a new control board, which must get the machine's slot.
type Board struct {
	Device DeviceID `json:"device"`
	UUID   string   `json:"uuid"`
	// Interim is the device under which the node has listed the board so far, or "".
	Interim DeviceID `json:"interim,omitempty"`
}

// Concerns reports whether the board moves to or from a device.
func (b Board) Concerns(id DeviceID) bool { return id == b.Device || id == b.Interim }

// UUIDOfMAC returns the UUID of a network ASIC that reports a MAC.
func UUIDOfMAC(mac string) string { return "asic-" + strings.ReplaceAll(mac, ":", "") }
