package agent

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/agent/device"
	"github.com/sluice-project/sluice/workload"
)

// A fault of a card takes all its shares out of service, and one reset serves them.
func TestAFaultStrikesEveryShareOfItsCard(t *testing.T) {
	t.Parallel()
	l, p, c := ward(t)
	c.Shares = device.Division{"GPU-a": 2}
	run(t, c)
	l.connected(1)
	p.faults <- device.Fault{UUID: "GPU-a", Class: device.FaultXid, Code: 95, Count: 1, Text: "Uncontained ECC error."}
	l.is("n1/0", workload.OnProbation, "xid-95")
	l.is("n1/1", workload.OnProbation, "xid-95")
	p.with(func() {
		if len(p.resets) != 1 || !strings.HasPrefix(p.resets[0], "GPU-a ") {
			t.Errorf("resets %q", p.resets)
		}
	})
}

// A workload outlives its agent. The next agent must not offer that card a second time, in other parts.
func TestACardAtWorkKeepsItsDivision(t *testing.T) {
	t.Parallel()
	l, _, c := ward(t)
	c.Shares = device.Division{"GPU-a": 2}
	first, err := New(c)
	if err != nil {
		t.Fatal(err)
	}
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	done := make(chan error, 1)
	go func() { done <- first.Run(ctx) }()
	l.connected(1)
	l.send(private, nil, minerOf(1, 5))
	l.await("started", "n1/1", 5)
	stop()
	if err := errors.Join(<-done, first.Close()); err != nil {
		t.Error(err)
	}
	c.Shares = device.Division{"": 3}
	run(t, c)
	l.connected(2)
	l.mu.Lock()
	defer l.mu.Unlock()
	var listed []string
	for _, d := range l.hellos[1].Devices {
		listed = append(listed, d.Uuid)
	}
	if got := fmt.Sprint(listed); got != "[GPU-a::01-2 GPU-a::02-2 GPU-b::01-3 GPU-b::02-3 GPU-b::03-3]" {
		t.Errorf("the second agent lists %s", got)
	}
}
