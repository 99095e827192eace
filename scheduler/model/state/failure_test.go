package state

import (
	"fmt"
	"testing"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func quits(code int, refused workload.Refusal) func(*WorkloadEvent) {
	return func(e *WorkloadEvent) {
		e.Code, e.Cause, e.Quit = code, "self", &workload.Quit{Miner: "m", Said: "unknown flag", Refused: refused, Wait: 1000}
	}
}

// miningCluster is a cluster with one device that mines.
func miningCluster(t *testing.T) *cluster {
	c := newCluster(t)
	c.register("n1", 1)
	c.do(Command{Plan: &Plan{Moves: []Move{c.mine("n1/0")}}})
	c.report(c.event(EventStarted, "n1/0"))
	return c
}

func (c *cluster) failing(want workload.Code, row int, looping bool) {
	c.t.Helper()
	d := c.s.Devices.At("n1/0")
	f := d.Failing(c.s.Wall)
	var code workload.Code
	if f != nil {
		code = f.Reason(d.Failures).Code
	}
	if code != want || d.Failures != row || d.NeedsAttention(c.s.Wall) != looping {
		c.t.Errorf("%q after %d failures, a loop: %v; want %q after %d, %v", code, d.Failures, d.NeedsAttention(c.s.Wall), want, row, looping)
	}
}

// A miner with a wrong flag starts every time, so only a long run clears its failures.
func TestACrashLoopIsCountedAcrossItsStarts(t *testing.T) {
	c := miningCluster(t)
	c.failing("", 0, false)
	c.report(c.event(EventExited, "n1/0", quits(2, "")))
	c.failing(workload.CodeExit, 1, false)
	for row := 2; row < 5; row++ {
		c.pass(1000)
		c.report(c.event(EventStarted, "n1/0"))
		c.pass(5 * 60_000) // it crashes after some minutes
		c.report(c.event(EventExited, "n1/0", quits(2, "")))
		c.failing(workload.CodeCrashLoop, row, true)
	}
	c.report(c.event(EventStarted, "n1/0"))
	c.pass(20 * 60_000)
	c.report(c.event(EventStarted, "n1/0")) // kept by a newer grant: the same process
	c.failing(workload.CodeCrashLoop, 4, true)
	c.pass(10 * 60_000)
	c.do(Command{Silent: &NodesSilent{}}) // time is the log's
	c.failing("", 4, false)
	c.report(c.event(EventExited, "n1/0", quits(2, "")))
	c.failing(workload.CodeExit, 1, false)
}

func TestAnOrderedEndIsNoFailure(t *testing.T) {
	c := miningCluster(t)
	c.report(c.event(EventStopped, "n1/0", func(e *WorkloadEvent) { e.Code, e.Cause = 143, "lease" }))
	c.failing("", 0, false)
	c.report(c.event(EventStarted, "n1/0"))
	c.report(c.event(EventExited, "n1/0", quits(2, "")))
	// What it does next is not mining: its failures matter to nobody.
	job := c.submit("a", 1)
	c.run(job, "n1/0")
	c.failing("", 0, false)
}

// One refused login is enough to alert a person. It is forgotten soon after a login succeeds.
func TestARefusedLoginIsNoFirstFailure(t *testing.T) {
	c := miningCluster(t)
	c.report(c.event(EventExited, "n1/0", quits(5, workload.LoginRefused)))
	c.failing(workload.CodeLoginRefused, 1, true)
	c.report(c.event(EventStarted, "n1/0"))
	c.pass(3 * 60_000)
	c.do(Command{Silent: &NodesSilent{}})
	c.failing("", 1, false)
}

func TestAFailedStartKeepsItsReason(t *testing.T) {
	c := newCluster(t)
	c.register("n1", 1)
	for row := 1; row < 3; row++ {
		c.do(Command{Plan: &Plan{Moves: []Move{c.mine("n1/0")}}})
		c.report(c.event(EventStartFailed, "n1/0", func(e *WorkloadEvent) { e.Note, e.Quit = "exec format error", &workload.Quit{Miner: "m"} }))
		c.failing(workload.CodeStartFailed, row, row > 1)
	}
	if d := c.s.Devices.At("n1/0"); d.Failed.Note != "exec format error" || d.Failed.Option != "KAS" {
		t.Errorf("%+v", d.Failed)
	}
}

// Events without failure details, from older nodes and logs, have the same effect as before.
func TestOlderEndsCountNothing(t *testing.T) {
	c := miningCluster(t)
	c.report(c.event(EventExited, "n1/0", exit(2)))
	c.failing("", 0, false)
	if v := (Command{Events: &WorkloadsReported{Events: []WorkloadEvent{{Cause: "self"}}}}).Needs(); v != Version4 {
		t.Errorf("an older end needs version %d", v)
	}
	if v := (Command{Events: &WorkloadsReported{Events: []WorkloadEvent{{}, {Cause: "self", Quit: &workload.Quit{}}}}}).Needs(); v != Version10 {
		t.Errorf("one with its last words needs version %d", v)
	}
}

func TestOnlyTheOrderedMinersOwnExitCountsAsAFailure(t *testing.T) {
	for name, tc := range map[string]struct {
		assigned workload.Use
		kind     EventKind
		epoch    workload.Epoch
		coin     workload.CoinName
		want     int
	}{
		"its own exit":     {useMining, EventExited, 2, "KAS", 4},
		"another coin":     {useMining, EventExited, 2, "RVN", 1},
		"a stop":           {useMining, EventStopped, 2, "KAS", 3},
		"an earlier order": {useMining, EventExited, 1, "KAS", 3},
		"parked":           {useParked, EventExited, 2, "KAS", 3},
	} {
		d := Device{Assigned: tc.assigned, Epoch: 2, Work: Work{Pool: "p", Coin: tc.coin}, Failures: 3, Failed: &Failure{Coin: "KAS"}}
		d.recordEnd(WorkloadEvent{Kind: tc.kind, Epoch: tc.epoch, Quit: &workload.Quit{}}, 0)
		expect.Equal(t, name, d.Failures, tc.want)
	}
}

func TestWhenAParkedDeviceStillCountsAsFailing(t *testing.T) {
	for name, tc := range map[string]struct {
		edit func(*Device)
		want bool
	}{
		"repeated":         {func(d *Device) { d.Failures, d.Failed.Again = 2, 1 }, true},
		"restarted":        {func(d *Device) { d.Failed.Again = 1 }, false},
		"ran for a minute": {func(d *Device) { d.Failed.Ran = oneMinute }, false},
		"silent":           {func(d *Device) { d.Use = useUnknown }, false},
		"offline":          {func(d *Device) { d.Use = useOffline }, false},
	} {
		d := Device{Assigned: useParked, Failures: 1, Failed: &Failure{Kind: EventExited}}
		tc.edit(&d)
		expect.Equal(t, name, d.Failing(1) != nil, tc.want)
	}
}

func TestAFailureRecordsThatANewOrderHasFollowed(t *testing.T) {
	for version, want := range map[int]bool{Version16: false, Version17: true} {
		c := upgraded(t, version)
		c.startMiner("a/0")
		c.report(c.event(EventExited, "a/0", quits(1, "")))
		c.park("a/0")
		before := c.device("a/0").Failed
		c.do(Command{Plan: &Plan{Moves: []Move{c.mine("a/0")}}})
		expect.Equal(t, fmt.Sprint("version ", version, ": after an order to rest, and one to mine"),
			[]bool{before.Reordered, c.device("a/0").Failed.Reordered}, []bool{false, want})
	}
}
