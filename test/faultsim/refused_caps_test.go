package faultsim

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/report/incident"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// refuseCaps has a GPU's driver refuse the cap of each new miner. It returns the number of refusals so far.
func (m *machine) refuseCaps(reply string) (refusals *int) {
	refusals = new(int)
	var last *proc
	m.n.w.every(time.Second, func() bool {
		if order := m.order(); order != nil && order.PowerCap > 0 && m.proc != last {
			last = m.proc
			*refusals++
			m.settings.CapSet(order.PowerCap, int64(m.device.PowerLimit), errors.New(reply), m.n.read().Wall)
		}
		return true
	})
	return refusals
}

func TestAGPUThatRefusesItsCapMinesOnAndCountsInFull(t *testing.T) {
	const reply = "it needs root"
	h := newMiningHall(t, 1, hallSpec{asics: stockASIC.times(1), gpus: 1, power: 0.02})
	h.write(`{kind: DeviceProfile, model: g1, idle: 20W, modes: [{algorithm: kheavyhash, hashrate: 1GH/s, power: 120W, powerCap: 120W}]}`)
	gpu := h.gpus.machines[0]
	refusals := gpu.refuseCaps(reply)
	h.start()
	h.await("the driver refuses", 5*time.Minute, func() bool { return *refusals > 0 })
	h.playFor(30 * time.Second) // No reading can have corrected the profile yet.
	if got := gpu.record().Work.Watts; got < 200 {
		t.Errorf("got a planned draw of %d W, want at least the true 200 W", got)
	}
	h.playFor(10 * time.Minute)
	h.wantAllAtWork("after the refusal", incident.Degraded)
	d := gpu.record()
	expect.Equal(t, "the fault, and whether it quotes the driver", []any{d.Code, strings.Contains(d.Note, reply)}, []any{workload.FaultPowerNotSet, true})
	expect.Equal(t, "the ordered cap and the refusals", []int{int(gpu.order().PowerCap), *refusals}, []int{0, 1})
	h.playFor(time.Hour)
	h.wantAllAtWork("after the next try", incident.Degraded)
	expect.Equal(t, "the refusals after an hour", *refusals, 2)
}

func TestAReleaseTriesRefusedClocksAgain(t *testing.T) {
	h := runningHall(t, twoASICs(false))
	gpu := h.gpus.machines[0]
	gpu.settings.ClocksSet(errors.New("it needs root"))
	h.playFor(time.Minute)
	h.wantAllAtWork("after the refusal", incident.Degraded)
	withoutClocks := gpu.proc
	h.do(state.Command{Release: &state.DeviceReleased{Device: gpu.device.ID}})
	h.await("a new miner, whose start sets the clocks", 30*time.Second, func() bool { return gpu.proc != nil && gpu.proc != withoutClocks })
	h.playFor(5 * time.Minute)
	h.wantAllAtWork("after the release")
}

func TestAPoolsOutageHidesNoFaultOfTheCard(t *testing.T) {
	h := runningHall(t, twoASICs(false))
	h.gpus.machines[0].settings.ClocksSet(errors.New("it needs root"))
	h.playFor(time.Minute)
	h.set(&h.pools["kas"].dead, h.next(30*time.Minute))
	for range 150 {
		h.playFor(10 * time.Second)
		if got := h.incidentKinds(); !slices.Contains(got, incident.Degraded) {
			t.Fatalf("got the incidents %v, want %s among them", got, incident.Degraded)
		}
	}
}
