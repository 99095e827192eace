package agent

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/sluice-project/sluice/agent/device"
	"github.com/sluice-project/sluice/agent/device/checkup"
	"github.com/sluice-project/sluice/agent/device/health"
	pb "github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload"
)

// maintenanceProgress records the progress of the maintenance that the plan orders. It is on disk before each command
// runs, so that no order reboots a machine twice.
type maintenanceProgress struct {
	Order uint64               `json:"order"`
	Step  workload.ServiceStep `json:"step"`
	Text  string               `json:"text,omitempty"`
	Boot  workload.BootID      `json:"boot"` // The step began during this boot.
}

// advanceMaintenance takes the next step of the maintenance and reports it to the leader.
func (a *Agent) advanceMaintenance() {
	if !a.controller.State.Live || a.controller.State.Plan.Service == nil {
		return
	}
	order, now := a.controller.State.Plan.Service, &a.record.Service
	switch {
	case now.Order != order.Order:
		a.beginMaintenance(order)
	case now.Step == workload.StepUpdating:
		a.awaitUpdate(order)
	case now.Step == workload.StepRebooting && now.Boot != a.boot:
		a.recordStep(order, workload.StepTesting, "its GPUs are tested")
	case now.Step == workload.StepRebooting:
		// The shutdown may end the command by a signal, which is no failure.
		if code, ended := a.exitCode("reboot"); ended && code > 0 && code < 128 {
			a.recordStep(order, workload.StepFailed, a.commandFailed("reboot", code))
		}
	case now.Step == workload.StepTesting:
		a.testNode(order)
	}
	if s := a.session; s != nil && now.Order == order.Order && s.service != *now {
		s.service = *now
		a.send(&pb.AgentMessage{Body: &pb.AgentMessage_Report{Report: &pb.Report{Service: &pb.ServiceReport{Order: now.Order, Step: string(now.Step), Text: now.Text}}}})
	}
}

func (a *Agent) beginMaintenance(order *workload.Service) {
	switch care := a.config.Maintenance; {
	case order.Update && care.Update == "":
		a.recordStep(order, workload.StepFailed, "its agent has no --update-command")
	case order.Reboot && care.Reboot == "":
		a.recordStep(order, workload.StepFailed, "its agent has no --reboot-command")
	case !a.empty() || a.stillRuns("update") || (!order.Force && !a.freeOfOthers()):
	case order.Update:
		a.launch(order, workload.StepUpdating, "update", care.Update)
	default:
		a.launch(order, workload.StepRebooting, "reboot", care.Reboot)
	}
}

// empty reports whether nothing runs on the node's own devices, or is about to.
func (a *Agent) empty() bool {
	local := func(id workload.DeviceID) bool {
		d, _ := a.devices.Device(id)
		return d.Local()
	}
	for _, run := range a.controller.State.Runs { // any: order does not matter
		if slices.ContainsFunc(run.Devices, local) {
			return false
		}
	}
	return !slices.ContainsFunc(a.controller.State.Plan.Assignments, func(o workload.Assignment) bool { return o.Use.Kind != workload.Parked && local(o.Device) })
}

func (a *Agent) awaitUpdate(order *workload.Service) {
	if _, ended := a.exitCode("update"); !ended && a.stillRuns("update") {
		return
	}
	switch code, ended := a.exitCode("update"); { // Read it again: it may have just ended.
	case !ended:
		a.recordStep(order, workload.StepFailed, "the update command was cut short; see "+a.maintenanceFile("update.log"))
	case code != 0:
		a.recordStep(order, workload.StepFailed, a.commandFailed("update", code))
	case order.Reboot && !order.Force && !a.knowsOthers(): // The update may have restarted the agent.
	case order.Reboot && !order.Force && !a.freeOfOthers():
		// While the step says "updating", the leader would refuse a forced drain.
		a.recordStep(order, workload.StepFailed, "others began to use its GPUs during the update, so it has not rebooted")
	case order.Reboot:
		a.launch(order, workload.StepRebooting, "reboot", a.config.Maintenance.Reboot)
	default:
		a.recordStep(order, workload.StepTesting, "its GPUs are tested")
	}
}

// recordStep records a step and reports whether it is on disk.
func (a *Agent) recordStep(order *workload.Service, step workload.ServiceStep, text string) bool {
	a.config.Log.Info("maintenance", "order", order.Order, "step", string(step), "text", text)
	a.record.Service, a.maintenance.testingSince = maintenanceProgress{Order: order.Order, Step: step, Text: text, Boot: a.boot}, 0
	return a.save()
}

// detachedScript runs $1 and writes its exit code to the file $2. The shell holds the lock on
// descriptor 3 meanwhile; daemons that the command starts do not inherit it.
const detachedScript = `/bin/sh -c "$1" 3>&-; echo $? >"$2.new" && mv "$2.new" "$2"`

// launch starts a command that outlives the agent: an update may restart the agent, and must
// not be cut short by that.
func (a *Agent) launch(order *workload.Service, step workload.ServiceStep, name, command string) {
	if err := a.detach(name, command, func() bool { return a.recordStep(order, step, "its "+name+" command runs") }); err != nil {
		a.recordStep(order, workload.StepFailed, fmt.Sprintf("the %s command could not be started: %v", name, err))
	}
}

func (a *Agent) detach(name, command string, note func() bool) error {
	code, lockFile := a.maintenanceFile(name+".code"), a.maintenanceFile(name+".lock")
	for _, old := range []string{code, lockFile} {
		if err := os.Remove(old); err != nil && !errors.Is(err, os.ErrNotExist) {
			return err
		}
	}
	log, err := os.OpenFile(a.maintenanceFile(name+".log"), os.O_CREATE|os.O_WRONLY|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	defer log.Close()
	lock, err := os.OpenFile(lockFile, os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return err
	}
	defer lock.Close()
	if !locked(lock, 0) || !note() {
		return errors.New("the agent's state cannot be written")
	}
	cmd := exec.Command("/bin/sh", "-c", detachedScript, name, command, code)
	cmd.Env, cmd.Stdout, cmd.Stderr, cmd.ExtraFiles = a.siteEnv(), log, log, []*os.File{lock}
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	if err := cmd.Start(); err != nil {
		return err
	}
	go func() { _ = cmd.Wait() }() // Its exit code goes to the file.
	return nil
}

// stillRuns reports whether a command of this agent, or of an earlier one, is alive.
func (a *Agent) stillRuns(name string) bool {
	lock, err := os.Open(a.maintenanceFile(name + ".lock"))
	if err != nil {
		return false
	}
	defer lock.Close()
	return !locked(lock, 0)
}

func (a *Agent) exitCode(name string) (code int, ended bool) {
	text, err := os.ReadFile(a.maintenanceFile(name + ".code"))
	if err == nil {
		code, err = strconv.Atoi(strings.TrimSpace(string(text)))
	}
	return code, err == nil
}

func (a *Agent) commandFailed(name string, code int) string {
	var said tailBuffer
	if log, err := os.Open(a.maintenanceFile(name + ".log")); err == nil {
		_, _ = log.Seek(-4096, io.SeekEnd) // a shorter log is read whole
		_, _ = io.Copy(&said, log)
		log.Close()
	}
	return fmt.Sprintf("the %s command ended with exit code %d%s (%s)", name, code, lastLines(said), a.maintenanceFile(name+".log"))
}

// testNode tests the GPUs and runs the site's check. It is retried for a while, because after a reboot the
// driver and the fabric may come up later than the agent.
func (a *Agent) testNode(order *workload.Service) {
	if a.maintenance.testing {
		return
	}
	a.maintenance.testing = true
	if a.maintenance.testingSince == 0 {
		a.maintenance.testingSince = a.config.Boottime()
	}
	a.wg.Go(func() {
		err := a.testGPUs(order.GPUs)
		if err == nil {
			err = a.checkSite("maintenance")
		}
		if a.ctx.Err() == nil {
			a.call(a.ctx, func() { a.finishTest(order, err) })
		}
	})
}

func (a *Agent) testGPUs(ids []workload.DeviceID) error {
	node := checkup.Node{Devices: a.devices, Shim: []string{a.config.SelfPath, "shim"}, Available: a.runner.Available(), OwnAccounts: a.config.OwnAccounts}
	for _, id := range ids {
		d, known := a.devices.Device(id)
		if !known || d.Code == health.CodeMIG {
			continue // checkGPUHealth reports a missing GPU. Under MIG the instances are tested.
		}
		if err := node.Test(a.ctx, d); err != nil {
			return fmt.Errorf("%s fails its test: %w", id, err)
		}
	}
	return nil
}

func (a *Agent) finishTest(order *workload.Service, err error) {
	a.maintenance.testing = false
	if a.record.Service.Order != order.Order || a.record.Service.Step != workload.StepTesting {
		return
	}
	if err == nil {
		err = a.checkGPUHealth(order.GPUs)
	}
	switch {
	case err == nil:
		a.recordStep(order, workload.StepDone, fmt.Sprintf("GPUs that passed their test: %d", len(order.GPUs)))
		a.advanceMaintenance()
	case a.config.Boottime()-a.maintenance.testingSince >= positiveOr(a.config.Maintenance.TestFor, 3*time.Minute):
		a.recordStep(order, workload.StepFailed, err.Error())
		a.advanceMaintenance()
	default:
		a.requestDiscovery()
	}
}

// checkGPUHealth returns an error for the first of the GPUs that is missing or has a fault.
func (a *Agent) checkGPUHealth(ids []workload.DeviceID) error {
	devices := a.inventory()
	for _, id := range ids {
		i := slices.IndexFunc(devices, func(d workload.Device) bool { return d.ID == id })
		if i >= 0 && devices[i].Health != workload.Healthy && devices[i].Health != workload.OnProbation && devices[i].Code != health.CodeMIG {
			return fmt.Errorf("%s is %s: %s", id, devices[i].Health, devices[i].Note)
		}
		if i >= 0 {
			continue
		}
		for _, s := range a.health.drivers {
			if s.Driver != device.IsolationDriver && s.Text != "" {
				return fmt.Errorf("no driver lists %s; %s: %s", id, s.Driver, s.Text)
			}
		}
		return fmt.Errorf("no driver lists %s", id)
	}
	return nil
}
