// Package part holds what the parts of an agent share: the node, its loop, and the words for a run.
package part

import (
	"cmp"
	"context"
	"log/slog"
	"os"
	"slices"
	"time"

	"golang.org/x/sys/unix"
	"google.golang.org/grpc"

	"github.com/sluice-project/sluice/agent/device"
	"github.com/sluice-project/sluice/agent/device/vacancy"
	"github.com/sluice-project/sluice/agent/reconcile"
	"github.com/sluice-project/sluice/agent/runner"
	pb "github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/mining"
)

// Node is what every part gets. Its fields never change.
type Node struct {
	Loop
	Name        workload.NodeID
	Site        workload.SiteName
	Hall        workload.HallName
	Rack        workload.RackName
	Boot        workload.BootID
	DataDir     string
	OwnAccounts bool // Workloads get accounts of their own.
	SampleEvery time.Duration
	Owner       workload.Guest // It is set on a filled node.

	Drivers  []device.Driver
	Devices  *device.Set
	Runner   *runner.Runner
	Log      *slog.Logger
	Boottime func() time.Duration
	Now      func() time.Time
}

// Loop is the one goroutine that owns the state of all parts. Other goroutines may use only the first three methods.
type Loop interface {
	Context() context.Context
	// Go runs f beside the loop. The agent waits for it before it ends.
	Go(f func())
	// Call runs f in the loop, or drops it once ctx ends.
	Call(ctx context.Context, f func())

	// State returns the reconciler's state, which only Apply changes.
	State() *reconcile.State
	Clocks() reconcile.Now
	Apply(reconcile.Event)
	// Save writes the agent's record, and reports success. SaveAfter has it written soon, if the last save is that old.
	Save() bool
	SaveAfter(age time.Duration)
}

// Read returns what f returns in the loop. It reports false if ctx ends first.
func Read[T any](ctx context.Context, loop Loop, f func() T) (value T, ok bool) {
	answer := make(chan T, 1)
	loop.Call(ctx, func() { answer <- f() })
	select {
	case value = <-answer:
		return value, true
	case <-ctx.Done():
		return value, false
	}
}

// Leader is the node's link to the leader. Only the loop uses it.
type Leader interface {
	// Session returns nil without a connection. A new pointer means a server that has heard nothing yet.
	Session() *Session
	// Up reports whether the session's server has welcomed the node.
	Up() bool
	Report(*pb.Report)
	// Drop ends the session. The next one begins with the whole inventory.
	Drop()
}

// Session is one connection to one server.
type Session struct {
	Ctx    context.Context
	Conn   *grpc.ClientConn
	Bulk   chan *pb.AgentMessage // Its messages wait for all others.
	Opened time.Duration         // CLOCK_BOOTTIME
}

// PerSession holds a value that begins anew with each session.
type PerSession[T any] struct {
	session *Session
	value   T
}

// Of returns the value of a session.
func (p *PerSession[T]) Of(s *Session) *T {
	if p.session != s {
		*p = PerSession[T]{session: s}
	}
	return &p.value
}

// Occupancy is what a driver sees on a device.
type Occupancy struct {
	vacancy.GPU
	Device   workload.DeviceID
	Answered bool
	Held     map[int]int64 // It has the bytes of each process on a share's whole card.
}

// GPUs lists the devices that are GPUs, or parts of one.
func (n *Node) GPUs() []workload.Device {
	return slices.DeleteFunc(n.Devices.Devices(), func(d workload.Device) bool { return d.Kind != workload.GPU })
}

// MinerLocals returns the values about node and device that a miner's command line may use.
func (n *Node) MinerLocals(dev workload.Device) mining.Local {
	seat := dev.Seat
	if seat.Hall == "" {
		seat.Hall, seat.Rack = n.Hall, cmp.Or(seat.Rack, n.Rack)
	}
	card, _ := workload.CardOf(dev.UUID)
	return mining.Local{Node: n.Name, DeviceUUID: card, Slot: max(dev.ID.Slot(), 0), Site: n.Site, Seat: seat}
}

// PositiveOr returns d, or the standard where d is not positive.
func PositiveOr(d, standard time.Duration) time.Duration {
	if d <= 0 {
		return standard
	}
	return d
}

// IsShare reports whether a UUID names a share of a card.
func IsShare(uuid string) bool {
	_, shares := workload.CardOf(uuid)
	return shares > 1
}

// TryLock takes a file's lock, and reports whether it got it in time.
func TryLock(f *os.File, patience time.Duration) bool {
	for end := time.Now().Add(patience); ; time.Sleep(20 * time.Millisecond) {
		if unix.Flock(int(f.Fd()), unix.LOCK_EX|unix.LOCK_NB) == nil {
			return true
		}
		if time.Now().After(end) {
			return false
		}
	}
}
