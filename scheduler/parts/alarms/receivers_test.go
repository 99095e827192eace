package alarms

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sluice-project/sluice/scheduler/connect/notify"
	"github.com/sluice-project/sluice/scheduler/connect/notify/notifytest"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/part"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// desk is the receivers of one server, whose messages stay in the test.
type desk struct {
	*Receivers
	member

	sentMu sync.Mutex
	sent   []notify.Route
	fails  error
}

func newDesk(file *notify.Config) *desk {
	d := &desk{member: member{world: &world{st: state.New()}}}
	d.st.Schema = state.SchemaVersion
	d.Receivers = &Receivers{log: d.member, keys: d.member, file: part.Fixed(file)}
	d.Receivers.send = func(_ context.Context, r notify.Route, _ notify.Message) error {
		d.sentMu.Lock()
		defer d.sentMu.Unlock()
		d.sent = append(d.sent, r)
		return d.fails
	}
	return d
}

// lead opens one critical incident, and notifies until the test ends.
func (d *desk) lead(t *testing.T) {
	d.broken = []*alarm{{key: "cap", until: time.Now().Add(time.Hour)}}
	s := New(part.Env{Clock: part.NewClock(1, 1), Logger: slog.New(slog.DiscardHandler)}, d.member, d.find, d.Receivers)
	d.servers = []*Service{s, s, s}
	go s.notify(t.Context())
}

// attempts lets time pass, and counts the messages that were tried meanwhile.
func (d *desk) attempts(span time.Duration, fails error) int {
	d.sentMu.Lock()
	d.sent, d.fails = nil, fails
	d.sentMu.Unlock()
	time.Sleep(span)
	d.sentMu.Lock()
	defer d.sentMu.Unlock()
	return len(d.sent)
}

func (d *desk) mustSet(t *testing.T, r notify.Receiver, version uint64) uint64 {
	t.Helper()
	l, err := d.Set(t.Context(), "", r, version)
	expect.NoError(t, err)
	return l.Version
}

func refusedWith(t *testing.T, what string, err error, want string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error()+" "+workload.NextOf(err), want) {
		t.Errorf("%s: got %v, want an error with %q", what, err, want)
	}
}

func phone() notify.Receiver {
	return notify.Receiver{Name: "phone", Kind: notify.KindTelegram, Secret: "1:token", Chat: "42"}
}

func TestASecretStaysOnlyWithItsDestination(t *testing.T) {
	letter := notify.Receiver{Name: "phone", Kind: notify.KindMail, Secret: "pw", To: []string{"a@example.org"}, From: "s@example.org",
		Server: "smtp.example.org:587", User: "ann"}
	for what, c := range map[string]struct {
		stored notify.Receiver
		edit   func(*notify.Receiver)
		keeps  bool
	}{
		"another chat":      {phone(), func(r *notify.Receiver) { r.Chat = "43" }, true},
		"another API":       {phone(), func(r *notify.Receiver) { r.API = "http://127.0.0.1:8081" }, false},
		"another recipient": {letter, func(r *notify.Receiver) { r.To = []string{"b@example.org"} }, true},
		"pasted spaces":     {letter, func(r *notify.Receiver) { r.Server, r.Secret = " smtp.example.org:587\n", " " }, true},
		"another host":      {letter, func(r *notify.Receiver) { r.Server = "smtp.example.com:587" }, false},
		"another port":      {letter, func(r *notify.Receiver) { r.Server = "smtp.example.org:25" }, false},
		"another user":      {letter, func(r *notify.Receiver) { r.User = "bob" }, false},
		"another kind":      {hookOf("phone", 1), func(r *notify.Receiver) { r.Kind, r.Chat = notify.KindTelegram, "42" }, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			d := newDesk(&notify.Config{})
			version := d.mustSet(t, c.stored, 0)
			r := c.stored
			r.Secret = ""
			c.edit(&r)
			_, tested := d.Test(t.Context(), r)
			_, saved := d.Set(t.Context(), "", r, version)
			if !c.keeps {
				refusedWith(t, what+", tested", tested, "secret: must be given again")
				refusedWith(t, what+", saved", saved, "secret: must be given again")
				expect.Equal(t, what+": messages", len(d.sent), 0)
				return
			}
			expect.NoError(t, errors.Join(tested, saved))
			now, _ := d.open(d.View(), "phone")
			expect.Equal(t, what+": the secret", now.Secret, c.stored.Secret)
		})
	}
}

func TestAStoredTokenListsChatsOnlyAtItsOwnAPI(t *testing.T) {
	t.Parallel()
	d, r := newDesk(&notify.Config{}), phone()
	r.Secret, r.API = notifytest.Token, notifytest.NewTelegram(t).URL
	d.mustSet(t, r, 0)
	bot, _, err := d.FindChats(t.Context(), "phone", r.API+"/", "")
	expect.NoError(t, err)
	expect.Equal(t, "the bot", bot, notifytest.Bot)
	_, _, err = d.FindChats(t.Context(), "phone", notifytest.NewTelegram(t).URL, "")
	refusedWith(t, "another API", err, "must be given again")
}

func TestRefusedChangesOfReceivers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d, ctx := newDesk(&notify.Config{}), t.Context()
		first := d.mustSet(t, phone(), 0)
		moved := phone()
		moved.API = "http://127.0.0.1:8081"
		d.mustSet(t, moved, first)
		before := d.List()

		stale := phone()
		_, err := d.Set(ctx, "", stale, first)
		refusedWith(t, "a second admin's edit", err, "meanwhile")
		stale.Secret = ""
		_, err = d.Set(ctx, "", stale, first)
		refusedWith(t, "the same without the secret", err, "meanwhile")
		_, err = d.Delete(ctx, "", "phone", first)
		refusedWith(t, "a second admin's removal", err, "meanwhile")
		_, err = d.Delete(ctx, "", "file/1", 0)
		refusedWith(t, "a receiver of the file", err, "read-only")
		_, err = d.Set(ctx, "", hookOf(strings.Repeat("a", state.MaxReceiverName+1), 1), 0)
		refusedWith(t, "a long name", err, "name: must be 1 to 50")
		d.st.Schema = state.Version15
		_, err = d.Set(ctx, "", hookOf("hook", 1), 0)
		refusedWith(t, "an unfinished upgrade", err, "sluice cluster raise")
		expect.Equal(t, "the receivers", d.List(), before)
	})
}

func TestNotifyNoneSilencesStoredReceivers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := newDesk(notify.TurnedOff())
		d.mustSet(t, phone(), 0)
		d.lead(t)
		expect.Equal(t, "messages", d.attempts(5*time.Minute, nil), 0)
		expect.Equal(t, "unnotified", d.Config().Unnotified(), []notify.Category{notify.Critical, notify.Warning})
		expect.Equal(t, "listed receivers", len(d.List()), 1)
		_, err := d.Test(t.Context(), phone())
		refusedWith(t, "a test", err, "turned off")
	})
}

func TestAnUndecryptableReceiverIsListedAndCanBeSetAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := newDesk(&notify.Config{})
		d.st.Apply(7, state.Command{Version: state.SchemaVersion, Setting: &state.SettingChanged{Name: state.ReceiverSetting("phone"), Sealed: []byte("other")}})
		listed := d.List()[0]
		refusedWith(t, "the list", listed.Err, "cannot be decrypted")
		expect.Equal(t, "severities without a receiver", len(d.Config().Unnotified()), 2)
		d.mustSet(t, phone(), listed.Version)
		expect.Equal(t, "severities without a receiver afterwards", len(d.Config().Unnotified()), 0)
	})
}

func TestAPauseIsKeptUntilTheReceiverItselfChanges(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := newDesk(&notify.Config{})
		version := d.mustSet(t, phone(), 0)
		d.lead(t)
		busy := &workload.Error{Kind: workload.Unavailable, Text: "too many", Wait: 10 * time.Minute}
		expect.Equal(t, "attempts of all servers in the first minute", d.attempts(time.Minute, busy), 1)
		expect.Equal(t, "the listed error", d.List()[0].Err, error(busy))

		jobs := hookOf("jobs", 1)
		jobs.About = []notify.Category{notify.Jobs}
		d.mustSet(t, jobs, 0)
		expect.Equal(t, "attempts after another receiver was added", d.attempts(8*time.Minute, busy), 0)
		expect.Equal(t, "attempts once the pause is over", d.attempts(2*time.Minute, busy), 1)

		repaired := phone()
		repaired.Secret = "2:another"
		version = d.mustSet(t, repaired, version)
		expect.Equal(t, "attempts after the repair", d.attempts(time.Minute, nil), 1)
		if l := d.List()[1]; l.Err != nil || l.Delivered == 0 {
			t.Errorf("got the error %v and a delivery at %d, want only a delivery", l.Err, l.Delivered)
		}

		repaired.Chat = "43"
		d.mustSet(t, repaired, version)
		expect.Equal(t, "messages to a new chat about the open incident", d.attempts(time.Minute, nil), 1)
	})
}

func TestAReceiverThatTakesUpJobsHearsOfNoEarlierOne(t *testing.T) {
	o := newOffice(t, notify.Critical)
	r := hookOf("hook", 1)
	o.route = r.Entry()
	o.elect()
	o.pass(time.Minute)
	o.st.Jobs.Put(1, state.Job{ID: 1, Phase: workload.Succeeded, Ended: 10})
	o.st.Finished = []workload.JobID{1}
	r.About = []notify.Category{notify.Jobs}
	o.box.configure(routesOf(r.Entry()), o.st.View())
	o.pass(time.Minute)
}
