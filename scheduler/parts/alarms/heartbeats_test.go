package alarms

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sluice-project/sluice/scheduler/connect/notify"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func heartbeat() notify.Receiver {
	return notify.Receiver{Name: "pulse", Kind: notify.KindHeartbeat, Secret: "https://hc.example.org/key"}
}

func TestTheLeaderCallsAHeartbeatRegularly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := newDesk(&notify.Config{})
		d.mustSet(t, heartbeat(), 0)
		d.lead(t)
		time.Sleep(time.Second)
		index := d.View().Index
		expect.Equal(t, "calls in ten minutes", d.attempts(10*time.Minute, nil), 20)
		expect.Equal(t, "log index", d.View().Index, index)
		expect.Equal(t, "listed as delivered", d.List()[0].Delivered != 0, true)
		expect.Equal(t, "unnotified", d.Config().Unnotified(), []notify.Category{notify.Critical, notify.Warning})

		d.attempts(time.Hour, errors.New("unknown URL"))
		refusedWith(t, "listed error", d.List()[0].Err, "unknown URL")
		expect.Equal(t, "calls soon after a long failure", d.attempts(firstRetry, nil), 1)
		expect.NoError(t, d.List()[0].Err)
	})
}

func TestNotifyNoneSilencesAHeartbeat(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := newDesk(notify.TurnedOff())
		d.mustSet(t, heartbeat(), 0)
		d.lead(t)
		expect.Equal(t, "calls", d.attempts(10*time.Minute, nil), 0)
	})
}

func TestAHeartbeatWaitsForTheUpgrade(t *testing.T) {
	d := newDesk(&notify.Config{})
	d.st.Schema = state.Version16
	_, err := d.Set(t.Context(), "", heartbeat(), 0)
	refusedWith(t, "heartbeat", err, "17")
}

func TestAHeartbeatHasOneCallUnderWayAndAnEditIsTriedAtOnce(t *testing.T) {
	o := newOffice(t)
	o.route = notify.Route{Heartbeat: "https://hc.example.org/key", Every: time.Hour}
	o.elect()
	calls := o.box.dueHeartbeats(o.wall)
	later := o.wall.Add(2 * time.Hour)
	expect.Equal(t, "calls beside one that hangs", len(o.box.dueHeartbeats(later)), 0)
	expect.Equal(t, "accepted calls", o.box.heartbeatTimes(), map[string]workload.Instant{})
	o.box.recordResult(calls[0], nil, o.wall)
	expect.Equal(t, "calls within the period", len(o.box.dueHeartbeats(o.wall.Add(time.Minute))), 0)
	o.route.Every = 2 * time.Hour
	o.box.configure(&notify.Config{To: []notify.Route{o.route}}, o.st.View())
	expect.Equal(t, "calls after an edit", len(o.box.dueHeartbeats(o.wall.Add(time.Minute))), 1)
}
