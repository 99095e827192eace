package incident

import (
	"strings"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// deliveryFaults are the incidents for the causes that a node finds in a device itself.
var deliveryFaults = map[string]struct {
	kind       Kind
	text, next string
}{
	workload.FaultHung:      {Failing, "It delivers nothing", "if the node's restarts do not help, check its clocks, power and log; then release it"},
	workload.FaultNoReading: {Failing, "Nothing shows that it mines", "check its mining program and its network; then release it"},
	workload.FaultFan:       {Failing, "It has stopped for a fan", "replace the fan or plug it in; then release the machine"},
	workload.FaultLow:       {Degraded, "It delivers too little", "check its cooling, clocks and boards; release it after a repair, or to accept this rate"},
	workload.FaultBoard:     {Degraded, "A hash board is faulty", "reboot it or repair the board; then release it"},
	workload.FaultHot:       {Degraded, "It is too hot to mine", "check its cooling; it returns by itself"},

	workload.FaultPoolsNotSet: {Degraded, "It mines on with its former pools", "set the pools in its web interface, or update its firmware; Sluice keeps trying"},
	workload.FaultPowerNotSet: {Degraded, "It has not taken its power cap",
		"check the powerCap of its DeviceProfile against its web interface; release it after a correction, or Sluice tries again in an hour"},
	workload.FaultOrderFailed: {Degraded, "It mines on with its former settings", "check its web interface and its firmware; Sluice keeps trying"},
}

// FailsToDeliver reports whether a usable device has a fault that costs hashrate. The fault stays while it sleeps.
func FailsToDeliver(d state.Device) bool {
	_, listed := deliveryFaults[d.Code]
	return listed && (d.Health == workload.Degraded || (d.Health == workload.OnProbation && d.Code != workload.FaultHot))
}

func deliveryFault(d state.Device, f fault) fault {
	entry := deliveryFaults[d.Code]
	if d.Code == workload.FaultPowerNotSet && d.Kind == workload.GPU {
		entry.text = "It has not taken its power cap or clocks"
		entry.next = "check its DeviceProfile, and that the agent runs as root; then release it to try again"
	}
	f.kind, f.code, f.cause, f.next = entry.kind, string(workload.CodeUnhealthy), d.Code, entry.next
	f.text = entry.text + ": " + strings.Join(strings.Fields(d.Note), " ")
	return f
}

// nodeReportsStall reports whether a device's node has a verdict on its missing hashrate, and so names the fault itself.
func (l *list) nodeReportsStall(d state.Device) bool {
	s := l.sampleOf(d)
	return s.Hashrate == 0 && s.Verdict != ""
}
