package state

import (
	"maps"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// upgraded returns a cluster like founded's, but one that an earlier release began and that was raised to a version.
func upgraded(t *testing.T, version int, documents ...string) *cluster {
	c := newCluster(t)
	c.do(Command{Raise: &SchemaRaised{To: version}})
	c.setPolicy(documents...)
	for _, node := range []string{"a", "b", "c"} {
		c.register(node, 2)
	}
	return c
}

func (c *cluster) job(id workload.JobID) Job { return c.s.Jobs.At(id) }

func (c *cluster) device(id workload.DeviceID) Device { return c.s.Devices.At(id) }

// ignores applies a command that must change no job and no device.
func (c *cluster) ignores(what string, cmd Command) {
	c.t.Helper()
	jobs, devices := maps.Collect(c.s.Jobs.All()), maps.Collect(c.s.Devices.All())
	c.try(cmd)
	expect.Equal(c.t, "jobs after "+what, maps.Collect(c.s.Jobs.All()), jobs)
	expect.Equal(c.t, "devices after "+what, maps.Collect(c.s.Devices.All()), devices)
}

// tick lets time pass in the log too.
func (c *cluster) tick(millis int64) {
	c.t.Helper()
	c.pass(millis)
	c.do(Command{Noted: &DeedNoted{}})
}

func (c *cluster) cancel(job workload.JobID) {
	c.t.Helper()
	c.do(Command{Cancel: &JobCancelled{Job: job}})
}

func (c *cluster) startMiner(id workload.DeviceID) {
	c.t.Helper()
	c.do(Command{Plan: &Plan{Moves: []Move{c.mine(id)}}})
	c.report(c.event(EventStarted, id))
}

func (c *cluster) park(id workload.DeviceID) {
	c.t.Helper()
	c.do(Command{Plan: &Plan{Moves: []Move{{Device: id, Epoch: c.device(id).Epoch, Use: useParked}}}})
}

// describe has a device's node report a change of it.
func (c *cluster) describe(id workload.DeviceID, edit func(*Device)) {
	c.t.Helper()
	d := c.device(id)
	edit(&d)
	c.do(Command{Devices: &DevicesChanged{Node: d.Node, Devices: []workload.Device{d.Device}}})
}

func reporting(e WorkloadEvent) Command {
	return Command{Events: &WorkloadsReported{Node: e.Device.Node(), Events: []WorkloadEvent{e}}}
}

func causedBy(cause string) func(*WorkloadEvent) {
	return func(e *WorkloadEvent) { e.Cause = cause }
}

func plainSpec() workload.Spec {
	return workload.Spec{Name: "j", Gang: workload.Gang{GPUs: 1}, Run: workload.Run{Command: []string{"true"}}}
}

var (
	useParked   = workload.Use{Kind: workload.Parked}
	useMining   = workload.Use{Kind: workload.Mining, Option: "KAS"}
	useTraining = workload.Use{Kind: workload.Training}
	useUnknown  = workload.Use{Kind: workload.Unknown}
	useOffline  = workload.Use{Kind: workload.Offline}
)

func TestOnlyAHealthyDeviceWithoutOthersWorkIsUsable(t *testing.T) {
	for name, edit := range map[string]func(*Device){
		"in quarantine":     func(d *Device) { d.Health = workload.InQuarantine },
		"others' processes": func(d *Device) { d.Foreign = "python" },
		"offline":           func(d *Device) { d.Use = useOffline },
		"in foreign use":    func(d *Device) { d.Use.Kind = workload.Foreign },
		"quarantined use":   func(d *Device) { d.Use.Kind = workload.Quarantined },
	} {
		d := Device{Device: gpu("a", 0), Use: useParked}
		edit(&d)
		expect.Equal(t, name, d.Usable(), false)
	}
}

func TestAJobWaitsRunsAndCompletes(t *testing.T) {
	c := founded(t)
	job := c.submit("j", 1)
	check := func(when string, waits, runs, completing bool) {
		t.Helper()
		j := c.job(job)
		expect.Equal(t, when, []bool{j.Waits(), j.Runs(), j.Completing()}, []bool{waits, runs, completing})
	}
	check("queued", true, false, false)
	c.run(job, "a/0")
	check("running", false, true, false)
	c.cancel(job)
	check("cancelled", false, false, true)
	c.freed("a/0")
	check("gone", false, false, false)
}

func TestAStateWithoutCommandsKnowsNothing(t *testing.T) {
	s := New()
	_, priced := s.EnergyPrice("north")
	_, closing := s.ClosingMonth(202311)
	_, incident := s.Incident("x")
	expect.Equal(t, "price, signature and incident", []bool{priced, closing, incident}, []bool{false, false, false})
	expect.Equal(t, "load", s.LoadOf("north"), ledger.Load{})
	expect.Equal(t, "hours", s.SheetOfHours(), &ledger.Sheet{})
	expect.Equal(t, "sheet", s.TakeSheet(), nil)
	expect.Equal(t, "removed tenants", s.RemovedJobs(), nil)
}
