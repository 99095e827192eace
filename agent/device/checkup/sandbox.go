package checkup

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/sluice-project/sluice/agent/device"
	"github.com/sluice-project/sluice/agent/runner"
	"github.com/sluice-project/sluice/agent/runner/shim"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/cuda"
)

// programTimeout bounds a test program. CUDA's first start on a large node takes many seconds.
const programTimeout = 2 * time.Minute

const noNodes = "the device has no device node"

// listReadable prints those of its arguments that it may read.
const listReadable = `for node; do if [ -r "$node" ]; then echo "$node"; fi; done`

// isolation checks that a job can reach its own device nodes and no others.
func (n Node) isolation(ctx context.Context, d workload.Device) Result {
	access, err := n.Devices.Access(ctx, []workload.DeviceID{d.ID})
	if err != nil {
		return fromError(CheckIsolation, Failed, err)
	}
	if len(access.Nodes) == 0 {
		return result(CheckIsolation, Skipped, noNodes)
	}
	argv := slices.Concat([]string{"/bin/sh", "-c", listReadable, "sh"}, access.Nodes, access.Foreign)
	exit, output, err := n.run(ctx, runner.Spec{Argv: argv, Access: access}, d)
	if err != nil {
		return fromError(CheckIsolation, Failed, err)
	}
	if exit.Code != 0 {
		return result(CheckIsolation, Failed, "a shell ended with exit code %d: %s", exit.Code, workload.OneLine(output, 300))
	}
	readable := strings.Split(output, "\n")
	for _, node := range access.Nodes {
		if !slices.Contains(readable, node) {
			return Result{CheckIsolation, Failed, "a job cannot open " + node, "let every account read and write that node"}
		}
	}
	for _, node := range access.Foreign {
		if slices.Contains(readable, node) {
			return Result{CheckIsolation, Warning, "a job can open " + node + ", which is not its own", "run the agent as root"}
		}
	}
	return result(CheckIsolation, Passed, "a job reaches %s; other nodes closed: %d", strings.Join(access.Nodes, " "), len(access.Foreign))
}

// compute runs the driver's test program under an isolation profile.
func (n Node) compute(ctx context.Context, d workload.Device, check string, profile workload.Profile) Result {
	argv, env := n.Devices.TestProgram(d.ID, device.TestCompute)
	return n.program(ctx, check, runner.Spec{Argv: argv, Env: env, Profile: profile}, d)
}

// listing lists the GPUs from inside a job that has only one of them.
func (n Node) listing(ctx context.Context, d workload.Device) Result {
	argv, env := n.Devices.TestProgram(d.ID, device.TestListing)
	return n.program(ctx, CheckListing, runner.Spec{Argv: argv, Env: env}, d)
}

// program runs a test program on some devices, and reads its exit code.
func (n Node) program(ctx context.Context, check string, spec runner.Spec, devices ...workload.Device) Result {
	var err error
	if spec.Access, err = n.Devices.Access(ctx, idsOf(devices)); err != nil {
		return fromError(check, Failed, err)
	}
	if spec.Argv == nil || len(spec.Access.Nodes) == 0 {
		return result(check, Skipped, noNodes)
	}
	exit, output, err := n.run(ctx, spec, devices...)
	output = workload.OneLine(output, 300)
	switch {
	case err != nil:
		return fromError(check, Failed, err)
	case exit.Cause != shim.CauseSelf:
		return result(check, Failed, "the test program did not end within %s", programTimeout)
	case exit.Code == device.ExitNoLibrary:
		return result(check, Warning, "%s", output)
	case exit.Code != 0:
		return result(check, Failed, "the test program ended with exit code %d: %s", exit.Code, output)
	}
	return result(check, Passed, "%s", output)
}

// run starts a program on some devices as the agent starts a workload, and waits for its end. It uses a runner
// of its own, so that a running agent never takes the program for one of its runs.
func (n Node) run(ctx context.Context, spec runner.Spec, devices ...workload.Device) (exit shim.Exit, output string, err error) {
	dir, err := os.MkdirTemp("", "sluice-check-")
	if err != nil {
		return exit, "", err
	}
	defer os.RemoveAll(dir)
	if err := os.Chmod(dir, 0o711); err != nil { // The program's account passes through it.
		return exit, "", err
	}
	r, err := runner.New(runner.Config{Root: filepath.Join(dir, "runs"), Shim: n.Shim, Available: &n.Available})
	if err != nil {
		return exit, "", err
	}
	defer r.Close()
	var cards []string
	for _, d := range devices {
		card, _ := workload.CardOf(d.UUID)
		cards = append(cards, card)
	}
	spec.ID, spec.Devices, spec.Env = "check", idsOf(devices), slices.Concat(spec.Env, cuda.Env(cards...))
	spec.Deadline, spec.Signal = time.Duration(shim.Boottime())+programTimeout, unix.SIGKILL
	if n.OwnAccounts {
		spec.UID = workload.MinerAccounts + uint32(devices[0].ID.Slot())%(1<<16)
	}
	if _, err := r.Start(ctx, spec); err != nil {
		return exit, "", err
	}
	select {
	case end := <-r.Ends():
		log := make([]byte, 1<<20)
		size, _, err := shim.ReadLog(end.Dir, 0, log)
		return end.Exit, string(log[:size]), err
	case <-ctx.Done():
		stop, cancel := context.WithTimeout(context.WithoutCancel(ctx), 10*time.Second)
		defer cancel()
		return exit, "", errors.Join(ctx.Err(), r.StopAll(stop, 0))
	}
}

func idsOf(devices []workload.Device) (ids []workload.DeviceID) {
	for _, d := range devices {
		ids = append(ids, d.ID)
	}
	return ids
}
