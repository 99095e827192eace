package workload

// GuestRequest is a pod or a job that waits in a guest for GPUs.
type GuestRequest struct {
	ID    string
	GPUs  int // It needs so many on each of its nodes.
	Nodes int
}

// MaxGuestRequests bounds each list of a GuestReport. A longer queue is reported as it drains.
const MaxGuestRequests = 256

// GuestReport is what a node has read of its guest's demand.
type GuestReport struct {
	Guest Guest
	// Error says why the guest cannot be read. The fields below are then empty.
	Error string
	// Waiting is the work that fits the node.
	Waiting []GuestRequest
	// Running has the ids of the work on a lent node, and Free the GPUs that waiting work can still get there.
	Running []string
	Free    int
}

// Lends returns how many GPUs a node can lend to a guest now. An agent reports its guest among its drivers.
func Lends(drivers []DriverStatus, to Guest) int {
	for _, s := range drivers {
		if s.Driver == string(to) {
			return s.Devices
		}
	}
	return 0
}
