package device

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// hall is a driver of machines on the network, which it goes on listing while they are silent.
type hall struct {
	script
	Herald
	Rester
	silent  string
	retried []string
}

func (h *hall) Retry(uuid string) { h.retried = append(h.retried, uuid) }

func (h *hall) Sample(_ context.Context, uuid string) (workload.Sample, error) {
	if uuid == h.silent {
		return workload.Sample{}, workload.Errorf(workload.Unavailable, "no answer")
	}
	return workload.Sample{}, nil
}

func TestANewControlBoardTakesTheSlotOfItsMachine(t *testing.T) {
	type names = map[string]workload.DeviceID
	h := &hall{script: script{uuids: []string{"a-old", "b-new"}}, silent: "a-old"}
	s := NewSet("n", []Driver{h}, nil, time.Hour)
	s.Discover(t.Context())

	s.Reassign("b-new", 0)
	expect.Equal(t, "the devices at once", ids(s), names{"vacant-0": "n/0", "vacant-1": "n/1"})
	vacant, _ := s.Device("n/0")
	expect.Equal(t, "the machine's slot", []string{vacant.UUID, vacant.Code}, []string{"vacant-0", workload.FaultGone})
	s.Discover(t.Context())
	expect.Equal(t, "while the old board is silent", ids(s), names{"b-new": "n/0", "vacant-1": "n/1"})
	expect.Equal(t, "the slots", s.Slots(), map[string]int{"b-new": 0, "vacant-1": 1})

	for _, h.silent = range []string{"", "a-old"} {
		s.Discover(t.Context())
		expect.Equal(t, "once the old board has answered", ids(s), names{"b-new": "n/0", "vacant-1": "n/1", "a-old": "n/2"})
	}
}

func TestABoardThatGetsItsSlotBackIsListedWhileItIsSilent(t *testing.T) {
	h := &hall{script: script{uuids: []string{"old"}}, silent: "old"}
	s := NewSet("n", []Driver{h}, map[string]int{"old": 0}, time.Hour)
	s.Reassign("new", 0)
	s.Reassign("old", 0)
	s.Discover(t.Context())
	expect.Equal(t, "the devices", ids(s), map[string]workload.DeviceID{"old": "n/0"})
}

func TestAReclaimedMachineRepeatsItsFailedOrder(t *testing.T) {
	h := &hall{script: script{uuids: []string{"a", "b"}}}
	s := NewSet("n", []Driver{h}, nil, time.Hour)
	s.Discover(t.Context())
	s.Reclaim("n/1")
	s.Reclaim("n/9")
	expect.Equal(t, "the machines that try again", h.retried, []string{"b"})
}

func TestOnlyKnownHardwareHasASlot(t *testing.T) {
	s := NewSet("n", nil, map[string]int{"old": 3}, time.Hour)
	for uuid, want := range map[string]string{"old": "3 true", "new": "0 false"} {
		expect.Equal(t, "the slot of "+uuid, fmt.Sprint(s.SlotOf(uuid)), want)
	}
}
