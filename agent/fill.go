package agent

import (
	"context"
	"time"

	"github.com/sluice-project/sluice/agent/fill"
	"github.com/sluice-project/sluice/agent/guest/claim"
	"github.com/sluice-project/sluice/agent/offline"
)

const (
	// yieldTimeout bounds the clearing of GPUs, which goes on after a hook has given up.
	yieldTimeout = 15 * time.Second
	// driverPoll is how often a starting node is searched for its driver. The agent should find it before the owner does.
	driverPoll = time.Second
)

// fillHost implements fill.Host.
type fillHost struct {
	agent *Agent
	// reports holds the newest allocation that the loop has not taken, and release the newest wish for the driver.
	reports chan fill.Allocation
	release chan bool
}

// fillNode follows the node's owner until the context ends.
func (a *Agent) fillNode(ctx context.Context) {
	if a.config.Fill.Owner == "" {
		return
	}
	h := fillHost{a, make(chan fill.Allocation, 1), make(chan bool, 1)}
	a.Go(func() { a.config.Fill.Source.Run(ctx, h) })
	a.Go(func() { h.followRelease(ctx) })
	var searched time.Time
	for {
		select {
		case <-ctx.Done():
			return
		case report := <-h.reports:
			lacksDriver := report.Starting && !report.ReleaseDriver && len(a.occupancy.Layout().GPUs) == 0
			if lacksDriver && time.Since(searched) > driverPoll {
				searched = time.Now()
				a.inventory.RequestDiscovery()
			}
			a.Call(ctx, func() {
				a.occupancy.TakeAllocation(report)
				replace(h.release, report.ReleaseDriver) // No miner starts from here on.
			})
		}
	}
}

// replace puts a value into a channel of one, in the place of any other.
func replace[T any](newest chan T, value T) {
	for {
		select {
		case newest <- value:
			return
		case <-newest:
		}
	}
}

func (h fillHost) Report(report fill.Allocation) { replace(h.reports, report) }

// Yield takes the path of `sluice agent yield`, so that it waits neither for the loop nor for a leader.
func (h fillHost) Yield(ctx context.Context, work fill.Work) error {
	if len(work.GPUs) == 0 {
		return nil
	}
	c := claim.Claim{By: work.Name, Cards: h.agent.occupancy.Layout().Clear(work.GPUs), For: fill.MaxAge, Prolog: true}
	done := make(chan error, 1)
	go func() { done <- h.agent.clearGPUs(c, yieldTimeout) }()
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// clearGPUs ends the miners under a claim, and restores their GPUs' settings. The zero claim clears all GPUs once.
func (a *Agent) clearGPUs(c claim.Claim, timeout time.Duration) error {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	self := &offline.RunningAgent{Slots: a.node.Devices.Slots(), Restore: a.tuning.HandBack}
	return offline.Yield(ctx, offline.YieldRequest{DataDir: a.config.DataDir, Claim: c, Grace: fill.Grace, Agent: self})
}

// vacate leaves a filled node's GPUs as the agent found them.
func (a *Agent) vacate() {
	if a.config.Fill.Owner == "" {
		return
	}
	if err := a.clearGPUs(claim.Claim{}, a.config.ExitTimeout); err != nil {
		a.config.Log.Error("the GPUs are not cleared", "error", err)
	}
}

// followRelease lets go of the GPUs' driver for as long as the owner asks for that.
func (h fillHost) followRelease(ctx context.Context) {
	a := h.agent
	for released, wanted := false, false; ; released = wanted {
		select {
		case <-ctx.Done():
			return
		case wanted = <-h.release:
		}
		switch {
		case wanted && !released:
			a.vacate() // It needs the driver.
			a.node.Devices.Release()
			a.config.Log.Info("the GPUs' driver is released")
		case released && !wanted:
			a.node.Devices.Reopen()
			a.inventory.RequestDiscovery()
			a.config.Log.Info("the GPUs' driver is in use again")
		}
	}
}
