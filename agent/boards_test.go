package agent

import (
	"context"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/agent/device"
	"github.com/sluice-project/sluice/agent/device/netminer/control"
	"github.com/sluice-project/sluice/agent/device/netminer/emulate"
	"github.com/sluice-project/sluice/agent/device/netminer/fleet"
	"github.com/sluice-project/sluice/agent/device/netminer/minertest"
	"github.com/sluice-project/sluice/agent/device/netminer/parse"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/test/wait"
	"github.com/sluice-project/sluice/workload"
)

// boardBench is an agent with emulated miners on a network in memory.
type boardBench struct {
	emulate.Network
	t      *testing.T
	leader *leader
	dir    string
	stop   func()
	// drivers are those of the running agent.
	drivers []device.Driver
}

var boardHosts = []string{"127.16.0.1", "127.16.0.2", "127.16.0.3"}

func (b *boardBench) start(login control.Login) {
	c := config(b.dir, b.leader.address)
	miners := fleet.Config{Dial: b.Dial, PollEvery: 50 * time.Millisecond, ScanEvery: 100 * time.Millisecond,
		Logins: control.Logins{{Family: parse.Antminer, Login: login}}}
	for _, host := range boardHosts {
		miners.Targets = append(miners.Targets, netip.MustParseAddr(host))
	}
	c.Drivers = fleet.Start(miners).Drivers()
	b.drivers = c.Drivers
	c.Maintenance.DiscoverEvery = 100 * time.Millisecond
	a, err := New(c)
	expect.NoError(b.t, err)
	ctx, cancel := context.WithCancel(b.t.Context())
	done := make(chan error, 1)
	go func() { done <- a.Run(ctx) }()
	b.stop = func() {
		cancel()
		expect.NoError(b.t, <-done)
		a.Close()
	}
}

// awaitSilence waits until the agent has missed a board. A real leader accepts no replacement before that.
func (b *boardBench) awaitSilence(uuid string) {
	b.t.Helper()
	answers := func(d device.Driver) bool {
		_, err := d.Sample(b.t.Context(), uuid)
		return err == nil
	}
	wait.Until(b.t, uuid+" is silent", func() bool { return !slices.ContainsFunc(b.drivers, answers) })
}

// awaitHello waits for a session whose first message has these devices, as id=uuid. It ignores those that are gone.
func (b *boardBench) awaitHello(want ...string) {
	b.t.Helper()
	var got []string
	defer func() { expect.Equal(b.t, "devices of the last session", got, want) }()
	wait.Until(b.t, "the agent registers "+strings.Join(want, " "), func() bool {
		b.leader.mu.Lock()
		defer b.leader.mu.Unlock()
		if len(b.leader.hellos) == 0 {
			return false
		}
		got = nil
		for _, m := range b.leader.hellos[len(b.leader.hellos)-1].GetDevices() {
			if d := wire.DeviceFromProto(m); !d.HasCondition(workload.FaultGone) {
				got = append(got, string(d.ID)+"="+d.UUID)
			}
		}
		return slices.Equal(got, want)
	})
}

func TestANewBoardTakesItsMachinesSlot(t *testing.T) {
	t.Parallel()
	for name, connectedFirst := range map[string]bool{"the board is connected": true, "the board comes later": false} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := &boardBench{t: t, leader: newLeader(t), dir: t.TempDir()}
			old, next := minertest.NewModel(t, parse.Antminer, false, "old"), minertest.NewModel(t, parse.Antminer, false, "new")
			b.Plug(boardHosts[0], old)
			b.start(old.Login)
			defer func() { b.stop() }()
			b.awaitHello("n1/0=" + old.UUID())
			b.Plug(boardHosts[0], nil)
			b.awaitSilence(old.UUID())
			oldBoardsID := "n1/1"
			if connectedFirst {
				b.Plug(boardHosts[1], next)
				b.awaitHello("n1/0="+old.UUID(), "n1/1="+next.UUID())
				oldBoardsID = "n1/2" // The interim id is not given out again.
			}

			b.leader.send(private, func(p *workload.NodePlan) { p.Boards = []workload.Board{{Device: "n1/0", UUID: next.UUID()}} })
			wait.Until(t, "the old board has left the slot", func() bool {
				b.leader.mu.Lock()
				defer b.leader.mu.Unlock()
				return b.leader.devices["n1/0"].GetUuid() != old.UUID()
			})
			b.Plug(boardHosts[1], next)
			b.awaitHello("n1/0=" + next.UUID())

			b.leader.send(private, nil)
			b.Plug(boardHosts[2], old)
			b.awaitHello("n1/0="+next.UUID(), oldBoardsID+"="+old.UUID())
			b.stop()
			b.Plug(boardHosts[2], nil)
			b.start(old.Login)
			b.awaitHello("n1/0=" + next.UUID())
		})
	}
}
