package raftlog

import (
	"context"
	"encoding/binary"
	"flag"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/sluice-project/sluice/test/testenv"
)

var (
	windows = flag.Int("windows", 0, "how many histories TestLinearizable judges; 0 = what the commit gate does")
	window  = flag.Int("window", 2000, "how many operations each has at least")
)

// simDevices is how many devices the commands of a schedule are about.
const simDevices = 8

// grant is a command of the schedules: a device goes from its holder to this
// command, if it is still that holder's. So do moves of a plan: by epoch.
type grant struct{ Number, Device, Was uint64 }

func (g grant) command() []byte {
	b := binary.BigEndian.AppendUint64(nil, g.Number)
	return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(b, g.Device), g.Was)
}

func readGrant(b []byte) grant {
	return grant{binary.BigEndian.Uint64(b), binary.BigEndian.Uint64(b[8:]), binary.BigEndian.Uint64(b[16:])}
}

// look is a read of who holds a device, as one that leads to an action.
type look struct{ Device uint64 }

// devices is what a history has to be explained by: for each device a place
// that one command at a time takes over.
var devices = porcupine.Model{
	Partition: func(history []porcupine.Operation) [][]porcupine.Operation {
		parts := make([][]porcupine.Operation, simDevices)
		for _, op := range history {
			d := uint64(0)
			switch in := op.Input.(type) {
			case grant:
				d = in.Device
			case look:
				d = in.Device
			}
			parts[d] = append(parts[d], op)
		}
		return parts
	},
	Init: func() any { return uint64(0) },
	Step: func(state, input, output any) (bool, any) {
		if g, ok := input.(grant); ok && state == g.Was {
			state = g.Number
		}
		return output == nil || output == state, state // nil: nobody heard the answer
	},
}

// load is what clients do in a schedule; the zero value is the calm of TestSchedules.
type load struct {
	writers, readers int
	operations       int // faults go on until there are as many
}

func (l load) pause(rng *rand.Rand) time.Duration {
	if l.writers > 0 {
		return time.Duration(rng.IntN(10)) * time.Millisecond
	}
	return time.Duration(20+rng.IntN(60)) * time.Millisecond
}

// tick gives calls and answers their order; w.mu is held.
func (w *world) tick() int64 {
	w.ticks++
	return w.ticks
}

func (w *world) note(op porcupine.Operation) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.history = append(w.history, op)
}

func (w *world) enough() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return len(w.history) >= w.load.operations || len(w.violations) > 0
}

// reader looks at devices until the end, on one server after the other, each of
// which has to catch up first.
func (w *world) reader(stop <-chan struct{}) {
	for n := 0; ; n++ {
		select {
		case <-stop:
			return
		case <-time.After(time.Millisecond):
		}
		d := uint64(n % simDevices)
		w.mu.Lock()
		s := w.servers[fmt.Sprintf("s%d", 1+n%3)]
		r, m := s.r, s.machine
		op := porcupine.Operation{Input: look{d}, Call: w.tick()}
		w.mu.Unlock()
		if r == nil {
			continue
		}
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		err := r.CatchUp(ctx)
		cancel()
		if err != nil {
			continue
		}
		holder := m.state().Holders[d]
		w.mu.Lock()
		op.Output, op.Return = holder, w.tick()
		w.history = append(w.history, op)
		w.mu.Unlock()
	}
}

// judge has porcupine look for an order of all operations, in which each took
// place between its call and its answer, that explains every answer. What the
// servers hold in the end is one more.
func (w *world) judge() {
	w.mu.Lock()
	for _, s := range w.servers {
		if s.machine != nil {
			for d, holder := range s.machine.state().Holders {
				w.history = append(w.history, porcupine.Operation{Input: look{uint64(d)}, Call: w.tick(), Output: holder, Return: w.tick()})
			}
		}
	}
	history := w.history
	w.seen.Operations = len(history)
	w.mu.Unlock()
	if !porcupine.CheckOperations(devices, history) {
		w.fault("no order explains the %d operations", len(history))
	}
}

// TestLinearizable has many clients contend for a few devices while the
// faults of TestSchedules go on: each history must be linearizable.
func TestLinearizable(t *testing.T) {
	n := *windows
	if n == 0 {
		if n = 10; testenv.Race() || testing.Short() {
			n = 1
		}
	}
	much := load{writers: 4, readers: 2, operations: *window}
	if *scheduleOne != 0 {
		play(t, *scheduleOne, nil, true, much)
		return
	}
	var total coverage
	for seed := range uint64(n) {
		if play(t, *scheduleAt+seed, &total, false, much); t.Failed() {
			return
		}
	}
	t.Logf("linearizable: %d histories, %d operations: %+v", n, total.Operations, total)
}
