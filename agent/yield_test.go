package agent

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/sluice-project/sluice/agent/device"
	"github.com/sluice-project/sluice/agent/device/devicetest/nvmlfake"
	"github.com/sluice-project/sluice/agent/device/nvml"
	"github.com/sluice-project/sluice/agent/guest/claim"
	"github.com/sluice-project/sluice/agent/offline"
	"github.com/sluice-project/sluice/agent/parts/occupancy"
	"github.com/sluice-project/sluice/agent/runner"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/test/wait"
	"github.com/sluice-project/sluice/workload"
)

// rentedNode is an agent with two scripted GPUs.
type rentedNode struct {
	*leader
	script    *nvmlfake.Script
	config    Config
	newDriver func() device.Driver
}

func newRentedNode(t *testing.T) *rentedNode {
	library, sys := buildNVML(t), t.TempDir()
	n := &rentedNode{leader: newLeader(t), script: nvmlfake.NewScript(t)}
	n.list("")
	n.newDriver = func() device.Driver {
		return nvml.New(nvml.Config{Helper: []string{os.Args[0], "nvml-helper", library}, Env: n.script.Env(),
			Limit: time.Minute, OpenLimit: time.Minute, KernelLog: os.DevNull, Sys: sys, PIDNamespace: "/nonexistent"})
	}
	n.config = config(t.TempDir(), n.address)
	n.config.Drivers = []device.Driver{n.newDriver()}
	return n
}

// list names the processes on the first GPU.
func (n *rentedNode) list(pids string) {
	n.script.Set(nil, nvmlfake.New("GPU-a", 0).With("pids", pids), nvmlfake.New("GPU-b", 1))
}

// mine starts a miner with a power cap on the first GPU and a job on the second, and returns their pids.
func (n *rentedNode) mine() (miner, job int) {
	n.connected(1)
	order := minerOf(0, 5)
	order.Mine.PowerCap = 200
	n.send(private, nil, order, jobOf(1, 5, "exec sleep 600", 1)[0])
	return int(n.await("started", "n1/0", 5).PID), int(n.await("started", "n1/1", 5).PID)
}

func (n *rentedNode) awaitForeign(want string) {
	wait.Until(n.t, "the healthy GPU is used by "+want, func() bool {
		n.mu.Lock()
		defer n.mu.Unlock()
		return n.devices["n1/0"].GetForeign() == want && n.devices["n1/0"].GetHealth() == string(workload.Healthy)
	})
}

// startNamed starts a process that has a name and does nothing.
func startNamed(t *testing.T, name string) int {
	link := filepath.Join(t.TempDir(), name)
	expect.NoError(t, os.Symlink("/bin/sh", link))
	cmd := exec.CommandContext(t.Context(), link, "-c", "read line")
	_, err := cmd.StdinPipe()
	expect.NoError(t, err)
	expect.NoError(t, cmd.Start())
	t.Cleanup(func() { cmd.Wait() })
	wait.Until(t, "it has its name", func() bool { return device.ProcessName(cmd.Process.Pid) == name[:min(len(name), 15)] })
	return cmd.Process.Pid
}

func TestAHungMinerLeavesForAForeignProcess(t *testing.T) {
	t.Parallel()
	n := newRentedNode(t)
	n.config.SampleEvery = 0 // The time is measured with the default.
	mps, python := startNamed(t, "nvidia-cuda-mps-server"), startNamed(t, "python")
	n.list(fmt.Sprint(mps))
	run(t, n.config)
	miner, job := n.mine()
	expect.NoError(t, unix.Kill(miner, unix.SIGSTOP))
	n.list(fmt.Sprint(mps, ",", miner, ",", job, ",", python))
	began := time.Now()
	n.await("stopped", "n1/0", 5)
	t.Log("the miner has left after", time.Since(began))
	n.awaitForeign(fmt.Sprintf("pid %d (python)", python))
	wait.Until(t, "the limit is restored", func() bool { return n.script.Limit("GPU-a") == "320000" })
	n.list(fmt.Sprint(mps))
	wait.Until(t, "the miner returns", func() bool { return n.script.Limit("GPU-a") == "200000" })
}

func TestAGPUInUseAtTheFirstStartIsNotFaulty(t *testing.T) {
	t.Parallel()
	n := newRentedNode(t)
	n.config.VacateLimit = 200 * time.Millisecond
	python := startNamed(t, "python")
	n.list(fmt.Sprint(python))
	a := run(t, n.config)
	n.connected(1)
	wait.Until(t, "the process is seen", func() bool { return len(a.occupancy.UsedByOthers()) > 0 })
	n.send(private, nil, jobOf(1, 5, "true", 0)...)
	expect.Equal(t, "note", n.await("start_failed", "n1/0", 5).Note, fmt.Sprintf("device n1/0: it is used by pid %d (python)", python))
	n.awaitForeign(fmt.Sprintf("pid %d (python)", python))
}

func TestOnlyAForcedDrainRebootsUnderOthers(t *testing.T) {
	t.Parallel()
	n := newRentedNode(t)
	n.config.Maintenance.Reboot = "true"
	n.list(fmt.Sprint(startNamed(t, "python")))
	a := run(t, n.config)
	n.connected(1)
	n.send(private, nil, workload.Assignment{Device: "n1/0", Epoch: 9, Use: workload.Use{Kind: workload.Parked}})
	n.await("freed", "n1/0", 9)
	for _, force := range []bool{false, true} {
		step := make(chan workload.ServiceStep)
		a.Call(t.Context(), func() {
			a.maintenance.Begin(&workload.Service{Order: 1, Reboot: true, Force: force})
			step <- a.record.Service.Step
		})
		expect.Equal(t, "reboots", <-step == workload.StepRebooting, force)
	}
	wait.Until(t, "the command ends", func() bool { return !a.maintenance.StillRuns("reboot") })
}

func TestYieldClearsAGPU(t *testing.T) {
	t.Parallel()
	for _, when := range []string{"the agent runs", "the agent is down", "the shim hangs too"} {
		t.Run(when, func(t *testing.T) {
			t.Parallel()
			n := newRentedNode(t)
			a, err := New(n.config)
			expect.NoError(t, err)
			ctx, cancel := context.WithCancel(t.Context())
			var running, callers sync.WaitGroup
			running.Go(func() {
				a.Run(ctx)
				a.Close()
			})
			defer runner.Clear(t.Context(), filepath.Join(n.config.DataDir, "runs"))
			defer running.Wait()
			defer cancel()
			miner, job := n.mine()
			if when != "the agent runs" {
				cancel()
				running.Wait()
			}
			if when == "the shim hangs too" {
				expect.NoError(t, unix.Kill(occupancy.ParentOf(miner), unix.SIGSTOP))
			}
			yield := func(gpus ...string) error {
				c := claim.Claim{By: "ann", For: time.Hour}
				return offline.Yield(t.Context(), offline.YieldRequest{DataDir: n.config.DataDir, GPUs: gpus, Claim: c, NewDriver: n.newDriver})
			}
			expect.Equal(t, "an unknown GPU", workload.KindOf(yield("0", "7")), workload.NotFound)
			expect.Equal(t, "the miner lives after that", occupancy.Alive(miner), true)
			for _, name := range []string{"0", "GPU-a"} {
				callers.Go(func() {
					expect.Equal(t, "error, miner and limit", fmt.Sprint(yield(name), occupancy.Alive(miner), " ", n.script.Limit("GPU-a")), "<nil> false 320000")
				})
			}
			callers.Wait()
			expect.Equal(t, "a job's GPU", workload.KindOf(yield()), workload.Conflict)
			expect.Equal(t, "the job lives", occupancy.Alive(job), true)
			if when == "the agent runs" {
				n.awaitForeign("ann")
			}
		})
	}
}
