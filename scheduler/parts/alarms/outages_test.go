package alarms

import (
	"fmt"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/connect/notify"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func (o *office) endOutage(length time.Duration) {
	index := uint64(len(o.st.Outages) + 1)
	o.st.Outages = append(o.st.Outages, state.ClusterOutage{From: o.wall.Add(-length), Until: o.wall, Index: index})
	o.elect()
}

func TestAnOutageIsSentOnce(t *testing.T) {
	o := newOffice(t, notify.Warning)
	o.pass(time.Minute)
	o.endOutage(150 * time.Second)
	o.down = true
	o.pass(time.Hour)
	o.elect()
	o.down = false
	o.pass(time.Minute, "over cluster: outage")
	expect.Equal(t, "headline", o.last.Headline, "cluster: back after an outage of 2m30s")
	o.elect()
	o.pass(time.Hour)

	o.route.Webhook = "https://chat.example.org/new"
	o.elect()
	o.pass(time.Hour) // A new receiver hears of no earlier outage.
}

func TestAWarningBetweenTwoFailedAttemptsIsSentLater(t *testing.T) {
	o := newOffice(t, notify.Warning)
	lasting, brief := matter("lasting", notify.Warning), matter("brief", notify.Warning)
	o.down = true
	o.standing = []notify.Notice{lasting}
	o.pass(20 * time.Minute) // The next attempt comes after more than ten further minutes.
	o.standing = []notify.Notice{lasting, brief}
	o.pass(time.Minute)
	o.standing = []notify.Notice{lasting}
	o.pass(time.Minute)
	o.down = false
	o.pass(time.Hour, "lasting; late over brief")
}

func TestWhoHearsOfAnOutageAndWhen(t *testing.T) {
	const until workload.Instant = 1_800_000_000_000
	v := state.New()
	v.Outages = []state.ClusterOutage{{From: until.Add(-time.Hour), Until: until, Index: 7}}
	for _, c := range []struct {
		about notify.Category
		after time.Duration
		want  bool
	}{
		{notify.Critical, outageWait, true},
		{notify.Critical, outageWait - time.Millisecond, false},
		{notify.Warning, forgetAfter - time.Millisecond, true},
		{notify.Warning, forgetAfter, false},
		{notify.Jobs, outageWait, false},
	} {
		l := delivery{receiver: &receiver{About: []notify.Category{c.about}}}
		expect.Equal(t, fmt.Sprint(c.about, " after ", c.after), l.addOutages(v, until.Add(c.after)), c.want)
		for _, n := range l.Notices {
			expect.Equal(t, "id, start and end", []any{n.ID, n.SinceMs, n.At}, []any{n.Key, int64(v.Outages[0].From), int64(until)})
		}
	}
}

func TestAReceiverThatTakesUpWarningsHearsOfNoEarlierOutage(t *testing.T) {
	for before, want := range map[notify.Category][]string{notify.Jobs: nil, notify.Critical: {"over cluster: outage"}} {
		o := newOffice(t)
		o.route = notify.Receiver{Name: "chat", Kind: notify.KindWebhook, Secret: o.route.Webhook, About: []notify.Category{before}}.Entry()
		o.elect()
		o.pass(time.Minute)
		o.endOutage(time.Hour)
		o.route.About = []notify.Category{notify.Warning}
		o.box.configure(&notify.Config{To: []notify.Route{o.route}}, o.st.View())
		o.pass(time.Minute, want...)
	}
}
