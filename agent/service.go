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

	"github.com/sluice-project/sluice/agent/device/health"
	pb "github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload"
)

// service is how far the node is with the maintenance that its plan orders. It is on disk before
// each command runs, so that no order reboots a machine twice.
type service struct {
	Order uint64               `json:"order"`
	Step  workload.ServiceStep `json:"step"`
	Text  string               `json:"text,omitempty"`
	Boot  workload.BootID      `json:"boot"` // under which the step began
}

// serve takes the next step of the maintenance, and tells the leader of it.
func (a *Agent) serve() {
	if !a.controller.State.Live || a.controller.State.Plan.Service == nil {
		return
	}
	order, now := a.controller.State.Plan.Service, &a.record.Service
	switch {
	case now.Order != order.Order:
		a.beginService(order)
	case now.Step == workload.StepUpdating:
		a.awaitUpdate(order)
	case now.Step == workload.StepRebooting && now.Boot != a.boot:
		a.stepTo(order, workload.StepTesting, "its GPUs are tested")
	case now.Step == workload.StepRebooting:
		// The shutdown may end the command by a signal, which is no failure.
		if code, ended := a.exitCode("reboot"); ended && code > 0 && code < 128 {
			a.stepTo(order, workload.StepFailed, a.commandFailed("reboot", code))
		}
	case now.Step == workload.StepTesting:
		a.testNode(order)
	}
	if s := a.session; s != nil && now.Order == order.Order && s.service != *now {
		s.service = *now
		a.send(&pb.AgentMessage{Body: &pb.AgentMessage_Report{Report: &pb.Report{Service: &pb.ServiceReport{Order: now.Order, Step: string(now.Step), Text: now.Text}}}})
	}
}

func (a *Agent) beginService(order *workload.Service) {
	switch care := a.config.Care; {
	case order.Update && care.Update == "":
		a.stepTo(order, workload.StepFailed, "its agent has no --update-command")
	case order.Reboot && care.Reboot == "":
		a.stepTo(order, workload.StepFailed, "its agent has no --reboot-command")
	case !a.empty() || a.stillRuns("update"):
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
	switch code, ended := a.exitCode("update"); { // anew: it may have ended just now
	case !ended:
		a.stepTo(order, workload.StepFailed, "the update command was cut short; see "+a.careFile("update.log"))
	case code != 0:
		a.stepTo(order, workload.StepFailed, a.commandFailed("update", code))
	case order.Reboot:
		a.launch(order, workload.StepRebooting, "reboot", a.config.Care.Reboot)
	default:
		a.stepTo(order, workload.StepTesting, "its GPUs are tested")
	}
}

// stepTo reports whether the step is on disk.
func (a *Agent) stepTo(order *workload.Service, step workload.ServiceStep, text string) bool {
	a.config.Log.Info("maintenance", "order", order.Order, "step", string(step), "text", text)
	a.record.Service, a.care.tested = service{Order: order.Order, Step: step, Text: text, Boot: a.boot}, 0
	return a.save()
}

// outliving runs $1 and writes its exit code to the file $2. The shell holds the lock on
// descriptor 3 meanwhile; daemons that the command starts do not inherit it.
const outliving = `/bin/sh -c "$1" 3>&-; echo $? >"$2.new" && mv "$2.new" "$2"`

// launch starts a command that outlives the agent: an update may restart the agent, and must
// not be cut short by that.
func (a *Agent) launch(order *workload.Service, step workload.ServiceStep, name, command string) {
	if err := a.detach(name, command, func() bool { return a.stepTo(order, step, "its "+name+" command runs") }); err != nil {
		a.stepTo(order, workload.StepFailed, fmt.Sprintf("the %s command could not be started: %v", name, err))
	}
}

func (a *Agent) detach(name, command string, note func() bool) error {
	code, lockFile := a.careFile(name+".code"), a.careFile(name+".lock")
	for _, old := range []string{code, lockFile} {
		if err := os.Remove(old); err != nil && !errors.Is(err, os.ErrNotExist) {
			return err
		}
	}
	log, err := os.OpenFile(a.careFile(name+".log"), os.O_CREATE|os.O_WRONLY|os.O_TRUNC, 0o600)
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
	cmd := exec.Command("/bin/sh", "-c", outliving, name, command, code)
	cmd.Env, cmd.Stdout, cmd.Stderr, cmd.ExtraFiles = a.siteEnv(), log, log, []*os.File{lock}
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	if err := cmd.Start(); err != nil {
		return err
	}
	go func() { _ = cmd.Wait() }() // its exit code is in the file
	return nil
}

// stillRuns reports whether a command of this agent, or of an earlier one, is alive.
func (a *Agent) stillRuns(name string) bool {
	lock, err := os.Open(a.careFile(name + ".lock"))
	if err != nil {
		return false
	}
	defer lock.Close()
	return !locked(lock, 0)
}

func (a *Agent) exitCode(name string) (code int, ended bool) {
	text, err := os.ReadFile(a.careFile(name + ".code"))
	if err == nil {
		code, err = strconv.Atoi(strings.TrimSpace(string(text)))
	}
	return code, err == nil
}

func (a *Agent) commandFailed(name string, code int) string {
	var said lastBytes
	if log, err := os.Open(a.careFile(name + ".log")); err == nil {
		_, _ = log.Seek(-4096, io.SeekEnd) // a shorter log is read whole
		_, _ = io.Copy(&said, log)
		log.Close()
	}
	return fmt.Sprintf("the %s command ended with exit code %d%s (%s)", name, code, lastLines(said), a.careFile(name+".log"))
}

// testNode tests the GPUs and runs the site's check, again and again for a while: after a reboot
// the driver and the fabric may come later than the agent.
func (a *Agent) testNode(order *workload.Service) {
	if a.care.testing {
		return
	}
	a.care.testing = true
	if a.care.tested == 0 {
		a.care.tested = a.config.Boottime()
	}
	a.wg.Go(func() {
		err := a.testGPUs(order.GPUs)
		if err == nil {
			err = a.checkSite("maintenance")
		}
		if a.ctx.Err() == nil {
			a.call(a.ctx, func() { a.tested(order, err) })
		}
	})
}

func (a *Agent) testGPUs(ids []workload.DeviceID) error {
	for _, id := range ids {
		if d, known := a.devices.Device(id); !known || d.Code == health.CodeMIG {
			continue // unwell tells of a missing one; of a cut one the instances are tested
		}
		if err := a.devices.SelfTest(a.ctx, id); err != nil && workload.KindOf(err) != workload.Invalid { // Invalid: its driver has no test
			return fmt.Errorf("%s fails its test: %w", id, err)
		}
	}
	return nil
}

func (a *Agent) tested(order *workload.Service, err error) {
	a.care.testing = false
	if a.record.Service.Order != order.Order || a.record.Service.Step != workload.StepTesting {
		return
	}
	if err == nil {
		err = a.unwell(order.GPUs)
	}
	switch {
	case err == nil:
		a.stepTo(order, workload.StepDone, fmt.Sprintf("GPUs that passed their test: %d", len(order.GPUs)))
		a.serve()
	case a.config.Boottime()-a.care.tested >= positiveOr(a.config.Care.TestFor, 3*time.Minute):
		a.stepTo(order, workload.StepFailed, err.Error())
		a.serve()
	default:
		a.searchSoon()
	}
}

// unwell names the first of some GPUs that is missing or has a fault.
func (a *Agent) unwell(ids []workload.DeviceID) error {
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
			if s.Driver != IsolationDriver && s.Text != "" {
				return fmt.Errorf("no driver lists %s; %s: %s", id, s.Driver, s.Text)
			}
		}
		return fmt.Errorf("no driver lists %s", id)
	}
	return nil
}
