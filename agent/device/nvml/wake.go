package nvml

import (
	"context"
	"errors"
	"time"

	"github.com/sluice-project/sluice/agent/device"
	"github.com/sluice-project/sluice/workload"
)

// Without persistence mode, the kernel driver starts the GPUs for their first user and stops them after their
// last. Starting eight can take half a minute, and killing the helper would undo it. A new helper therefore
// opens the library in the background, with time limits of its own.

// cardWakeShare is the divisor of Config.WakeLimit that gives the time limit for one GPU.
const cardWakeShare = 10

// wakeup is an opening of the library that runs in the background.
type wakeup struct {
	patience time.Time // Callers wait for the result until this time.
	cancel   context.CancelFunc
	done     chan struct{}

	// These fields may be read once done is closed.
	helper *process
	reply  reply
	err    error
}

// errWaking is the driver's state while a wakeup takes longer than Config.OpenLimit.
var errWaking = &device.OpenError{State: workload.DriverWaking, Err: &workload.Error{Kind: workload.Unavailable,
	Text: "NVIDIA's driver is still starting the GPUs, which is slow without persistence mode", Next: "wait; to avoid the delay, enable the service nvidia-persistenced"}}

// errBusy replaces errWaking where the GPUs have never stopped.
var errBusy = &device.OpenError{State: workload.DriverWaking, Err: &workload.Error{Kind: workload.Unavailable,
	Text: "NVIDIA's driver is busy and does not answer", Next: "wait; if it lasts, see dmesg"}}

// isPersistent reports whether some known GPU is in persistence mode. The caller holds d.mu.
func (d *Driver) isPersistent() bool {
	for _, g := range d.gpus { // Any match will do.
		if g.facts.Persistence {
			return true
		}
	}
	return false
}

// open has the main helper open the library and count the devices. It replaces a helper that is gone. The
// caller has the turn.
func (d *Driver) open(ctx context.Context) (reply, error) {
	if d.main != nil && !d.main.gone {
		return d.main.opening(ctx, d.config.OpenLimit)
	}
	if d.waking == nil {
		d.waking = d.startWakeup()
	}
	w := d.waking
	select {
	case <-w.done:
	case <-ctx.Done():
	case <-time.After(time.Until(w.patience)):
	}
	select {
	case <-w.done:
		d.main, d.waking = w.helper, nil
		return w.reply, w.err
	default:
		return reply{}, errWaking
	}
}

func (d *Driver) startWakeup() *wakeup {
	ctx, cancel := context.WithCancel(context.Background())
	w := &wakeup{patience: time.Now().Add(d.config.OpenLimit), cancel: cancel, done: make(chan struct{})}
	go func() {
		defer close(w.done)
		defer cancel()
		for again := true; again && ctx.Err() == nil; {
			if w.helper, w.err = d.pool.start(); w.err != nil {
				return
			}
			w.reply, again, w.err = d.wake(ctx, w.helper)
		}
	}()
	return w
}

// wake has a new helper open the library and touch each GPU. If a GPU costs the helper its life, again is
// true, and the next helper leaves that GPU out.
func (d *Driver) wake(ctx context.Context, h *process) (r reply, again bool, err error) {
	defer context.AfterFunc(ctx, func() { h.out.Close() })() // The call that waits then fails, and kills the helper.
	if r, err = h.opening(ctx, d.config.WakeLimit); err != nil {
		return r, false, err
	}
	for i := range r.Count {
		if d.isStuck(i) {
			continue
		}
		if _, err := h.call(ctx, request{Op: opIdentify, Index: i}, d.config.WakeLimit/cardWakeShare); err != nil {
			if ctx.Err() == nil {
				d.setStuck(i, true)
			}
			return r, true, err
		}
	}
	return r, false, nil
}

// dropHelper kills the main helper, also one that is still waking. The caller has the turn.
func (d *Driver) dropHelper() {
	if w := d.waking; w != nil {
		w.cancel()
		<-w.done
		d.main, d.waking = w.helper, nil
	}
	if d.main != nil {
		d.main.kill()
	}
}

// noteHang marks the GPU of a request that did not return. Otherwise the next wakeup would wait for it again.
func (d *Driver) noteHang(q request, err error) {
	if errors.Is(err, errHung) && (q.Op == opIdentify || q.UUID != "") {
		d.setStuck(q.Index, true)
	}
}

func (d *Driver) isStuck(index int) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.stuck[index]
}

func (d *Driver) setStuck(index int, stuck bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if stuck {
		d.stuck[index] = true
	} else {
		delete(d.stuck, index)
	}
}
