// Package health judges faults of devices and leads a sick one back to work:
// what a fault means (tables), and what is done about it (the ladder). All of
// it is pure; the agent carries out what it asks for.
package health

import (
	"slices"
	"strings"
)

// Action is what a fault asks for.
type Action string

const (
	// Ignore: the program on the device is at fault, or it is only told for
	// information.
	Ignore Action = "ignore"
	// Warn: the device works on and is watched.
	Warn Action = "warn"
	// Reset: nothing new on the device; once it is empty, reset and test it.
	Reset Action = "reset"
	// Cut: stop what runs, now, and let it cool.
	Cut Action = "cut"
	// Service: nothing new on the device until a person has looked, or the
	// machine was rebooted and the device passes its test.
	Service Action = "service"
)

// Xid is one row of the table of errors that the NVIDIA kernel driver reports.
type Xid struct {
	Code   int
	Action Action
	Text   string
	Source string
}

// Where the rows come from. Rows differ from a source only towards caution.
const (
	catalogue = "NVIDIA, Xid Errors (docs.nvidia.com/deploy/xid-errors)"
	remapping = "NVIDIA, Row Remapping (docs.nvidia.com/deploy/a100-gpu-mem-error-mgmt)"
	current   = "NVIDIA, catalogue of Xids with their recovery (NVSentinel, xiderrorsmapping.csv)"
	plugin    = "NVIDIA/k8s-device-plugin, internal/rm/health.go: errors of the application"
)

// Xids is the table, ascending by code.
var Xids = []Xid{
	{13, Ignore, "a program's graphics engine exception", plugin},
	{31, Ignore, "a program's memory page fault", plugin},
	{32, Ignore, "a program's push buffer stream is invalid", current},
	{38, Ignore, "a watchdog of the driver's firmware timed out", current},
	{43, Ignore, "a program stopped processing", plugin},
	{44, Ignore, "graphics engine fault during context switch", current},
	{45, Ignore, "work was cleaned up, mostly because its program ended", plugin},
	{46, Reset, "the GPU stopped processing", catalogue},
	{48, Reset, "uncorrectable memory error (double bit ECC)", catalogue},
	{61, Reset, "internal micro-controller breakpoint", catalogue},
	{62, Reset, "internal micro-controller halt", catalogue},
	{63, Warn, "a memory row is to be remapped at the next reset", remapping},
	{64, Service, "a memory row could not be remapped", remapping},
	{68, Ignore, "video processor exception of a program", plugin},
	{69, Ignore, "a program's graphics engine class error", current},
	{74, Reset, "NVLink error", catalogue},
	{79, Service, "the GPU has fallen off the bus: only a reboot brings it back", current},
	{92, Warn, "many correctable memory errors", catalogue},
	{94, Ignore, "uncorrectable memory error, contained to one program, which ends", current},
	{95, Reset, "uncorrectable memory error, not contained", remapping},
	{109, Reset, "context switch timed out", current},
	{110, Reset, "security fault", current},
	{119, Reset, "the GPU's system processor does not answer", catalogue},
	{120, Reset, "the GPU's system processor reports an error", catalogue},
	{121, Warn, "correctable error on the chip-to-chip link", catalogue},
	{136, Reset, "link training failed", catalogue},
	{140, Reset, "unrecovered memory error", catalogue},
	{143, Reset, "the GPU could not be initialised", catalogue},
	{144, Reset, "NVLink error: switch access window", current},
	{145, Reset, "NVLink error: receiving logic", current},
	{146, Reset, "NVLink error: transmitting logic", current},
	{147, Reset, "NVLink error: transaction layer", current},
	{148, Reset, "NVLink error: link power control", current},
	{149, Reset, "NVLink error: network", current},
	{150, Reset, "NVLink error: management engine", current},
	{151, Service, "key rotation failed: the machine must reboot", current},
	{154, Warn, "the driver announces what it needs to recover", current},
	{155, Reset, "NVLink error that software defines", current},
	{156, Reset, "a part of the GPU was retired, as of the next reset", current},
	{158, Reset, "the GPU does not answer any more", current},
	{160, Service, "a memory channel was retired, as of the next reboot", current},
	{162, Reset, "the GPU asks for a reset", current},
}

// programs are codes, from the first to the last, that end the program on the device and say
// nothing against the device: errors of its copy, video and other engines.
var programs = [][2]int{{8, 8}, {11, 11}, {25, 25}, {39, 41}, {60, 60}, {66, 67}, {70, 72}, {75, 77}, {80, 80}, {82, 86}, {88, 89}, {96, 107}, {126, 135}, {137, 137}, {139, 139}, {141, 141}, {152, 153}, {157, 157}, {161, 161}}

// XidOf finds a code. A code that is not in the table is a warning: what
// nobody knows must be seen, and must not empty a hall.
func XidOf(code int) Xid {
	for _, x := range Xids {
		if x.Code == code {
			return x
		}
	}
	for _, p := range programs {
		if code >= p[0] && code <= p[1] {
			return Xid{code, Ignore, "an error of the program on the device", current}
		}
	}
	return Xid{code, Warn, "not in the table", ""}
}

// XidTold is XidOf with what the driver says beside the code. Code 154 names the action itself:
// "GPU recovery action changed from 0x0 (None) to 0x1 (GPU Reset Required)". Codes 144 to 150 name
// their weight: "NETIR_BER_EVENT Nonfatal XC0 i0 Link 08". NVIDIA's decode table asks for no reset
// after a non-fatal one, or leaves that to a 154 that follows.
func XidTold(code int, text string) Xid {
	x := XidOf(code)
	if 144 <= code && code <= 150 && slices.ContainsFunc(strings.Fields(text), func(word string) bool { return strings.EqualFold(word, "Nonfatal") }) {
		x.Action = Ignore
	}
	if code != 154 {
		return x
	}
	_, to, _ := strings.Cut(strings.ToLower(text), " to ")
	switch {
	case strings.Contains(to, "reboot"):
		x.Action = Service
	case strings.Contains(to, "reset"):
		x.Action = Reset
	case strings.Contains(to, "none"):
		x.Action = Ignore
	}
	return x
}

// Codes that drivers give with the health of a device.
const (
	CodeLost         = "lost"         // the driver says that the device is gone from its bus
	CodeResetNeeded  = "reset-needed" // the driver says so
	CodeInterrupt    = "interrupt"    // the kernel cannot route the device's interrupts
	CodeRows         = "rows"         // memory rows could not be remapped
	CodeRowsPending  = "rows-pending" // rows are remapped at the next reset
	CodeMemory       = "ecc"          // uncorrectable memory errors since the driver was loaded
	CodeUnresponsive = "unresponsive" // a call did not return
	CodeHung         = "hung"         // and neither did the one that tried again
	CodeUnknown      = "error"        // an error that the driver cannot name
	CodeMIG          = "mig"          // cut into instances, or about to be
)

// driverFaults says what a driver's own judgement asks for.
var driverFaults = map[string]Action{
	CodeLost: Reset, CodeResetNeeded: Reset, CodeInterrupt: Reset, CodeHung: Reset, CodeMemory: Reset, CodeRows: Service, CodeRowsPending: Warn,
}

// DriverFault is what the code of a device's health asks of the ladder.
func DriverFault(code string) (Action, bool) {
	a, ok := driverFaults[code]
	return a, ok
}
