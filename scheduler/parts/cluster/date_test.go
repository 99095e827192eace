package cluster

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"net"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/part"
	"github.com/sluice-project/sluice/scheduler/store/raftlog"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/test/wait"
	"github.com/sluice-project/sluice/workload"
)

// stateMachine applies the log to a state, and keeps its commands.
type stateMachine struct {
	Machine
	mu       sync.Mutex
	state    *state.State
	commands []state.Command
}

func (m *stateMachine) View() *state.View {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.state.Clone().View()
}

func (m *stateMachine) Apply(index, _ uint64, data []byte) []byte {
	m.mu.Lock()
	defer m.mu.Unlock()
	c, _ := state.Decode(data) // The server has just encoded it.
	m.commands = append(m.commands, c)
	result, _ := json.Marshal(m.state.Apply(index, c))
	return result
}

// newDatedServer returns a server without a log, of a cluster whose last change is so long ago.
func newDatedServer(t *testing.T, ago time.Duration) (*Service, *stateMachine) {
	m := &stateMachine{state: state.New()}
	then := part.Wall().Add(-ago)
	m.state.Apply(1, state.Command{At: then, Wall: then, Raise: &state.SchemaRaised{To: state.SchemaVersion, New: true}})
	env := part.Env{Self: "s1", Dir: t.TempDir(), Clock: part.NewClock(part.Wall(), 1), Logger: slog.New(slog.DiscardHandler)}
	return &Service{Env: env, conf: Config{Machine: m}, schema: state.SchemaVersion, wall: wallWatch{read: readClocks}}, m
}

// elect gives the server a log, of which it is the only voter and the leader.
func elect(t *testing.T, s *Service) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	expect.NoError(t, err)
	const soon = 10 * time.Millisecond // A lone voter never loses its lead.
	s.replica, err = raftlog.Open(raftlog.Config{ID: s.Self, Dir: Dir(s.Dir), Listener: listener, Bootstrap: true, Machine: s.conf.Machine,
		Timers: raftlog.Timers{Heartbeat: soon, Election: soon, Lease: soon, Commit: soon}, WriteDeadline: time.Hour})
	expect.NoError(t, err)
	t.Cleanup(func() { s.Close() })
	wait.Until(t, "the election", s.replica.IsLeader)
	s.leading.Store(true)
}

const maxLeap = time.Duration(state.MaxLeap) * time.Millisecond

func TestADateIsConfirmedOnlyOnItsDayInSomeTimeZone(t *testing.T) {
	date := time.Date(2030, 5, 1, 0, 0, 0, 0, time.UTC)
	// The day begins 14 hours early on Kiritimati.
	for after, want := range map[time.Duration]bool{-14*time.Hour - 1: false, -14 * time.Hour: true, 38 * time.Hour: true, 38*time.Hour + 1: false} {
		expect.Equal(t, fmt.Sprint(after, " after midnight"), isConfirmed(date, date.Add(after)), want)
	}
}

func TestALeaderTakesNoCommandsAfterAnUnconfirmedLeap(t *testing.T) {
	replica := loneServer(t).replica // It only lists the members.
	for name, c := range map[string]struct {
		edit  func(*Service, *state.State)
		waits bool
	}{
		"the longest leap":  {func(*Service, *state.State) {}, false},
		"a new log":         {func(_ *Service, st *state.State) { *st = *state.New() }, false},
		"a longer one":      {func(_ *Service, st *state.State) { st.Wall-- }, true},
		"the market's leap": {func(_ *Service, st *state.State) { st.At-- }, true},
		"a confirmed one": {func(s *Service, st *state.State) {
			st.Wall--
			s.conf.ConfirmedDate = time.Now()
		}, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			s, m := newDatedServer(t, maxLeap)
			s.replica = replica
			c.edit(s, m.state)
			ctx, cancel := context.WithCancel(t.Context())
			done := make(chan error, 1)
			go func() { done <- s.awaitDate(ctx) }()
			synctest.Wait()
			expect.Equal(t, name+": asks for a confirmation", strings.Contains(fmt.Sprint(s.checkDate()), "--confirm-date"), c.waits)
			cancel()
			expect.Equal(t, name+": waited", <-done != nil, c.waits)
			expect.Equal(t, name+": refusal after the term", s.checkDate(), nil)
		})
	}
}

func TestAConfirmedDateIsReachedInStepsAndNoted(t *testing.T) {
	t.Parallel()
	s, m := newDatedServer(t, maxLeap*5/2)
	elect(t, s)
	began := m.View().Wall
	expect.NoError(t, s.stepToDate(t.Context()))
	expect.Equal(t, "the log's time without a confirmation", m.View().Wall, began)
	s.conf.ConfirmedDate = time.Now().UTC().Truncate(24 * time.Hour)
	for range 2 { // The second call finds nothing to do.
		expect.NoError(t, s.stepToDate(t.Context()))
	}
	if len(m.commands) != 3 {
		t.Fatalf("got the commands %+v, want two steps and a note", m.commands)
	}
	expect.Equal(t, "steps", []workload.Instant{m.commands[0].Wall, m.commands[1].Wall}, []workload.Instant{began + state.MaxLeap, began + 2*state.MaxLeap})
	expect.Equal(t, "note", m.commands[2].Noted, &state.DeedNoted{What: "confirmed", Kind: "date", Name: s.conf.ConfirmedDate.Format(time.DateOnly)})
}

func TestALeaderThatAwaitsItsDateAdmitsNothing(t *testing.T) {
	t.Parallel()
	s := loneServer(t)
	refusal := unconfirmedDateError(1, 1+2*state.MaxLeap)
	s.dateRefusal.Store(&refusal)
	expect.Equal(t, "verdict on a command", s.admit(nil), refusal)
}
