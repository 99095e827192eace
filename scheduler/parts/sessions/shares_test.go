package sessions

import (
	"bytes"
	"testing"
	"testing/synctest"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/part"
	"github.com/sluice-project/sluice/workload"
)

type withoutPolicy struct{ Group }

func (withoutPolicy) View() *state.View { return state.New().View() }

func TestEachTenantHasItsOwnStreamsOnANode(t *testing.T) {
	s := New(part.Env{Clock: part.NewClock(0, 1)}, Config{}, withoutPolicy{})
	var release func()
	for i := range 64 {
		var err error
		if release, err = s.AdmitCommand(t.Context(), "red", "n1"); err != nil {
			t.Fatalf("command %d: %v", i+1, err)
		}
	}
	if _, err := s.AdmitCommand(t.Context(), "red", "n1"); workload.KindOf(err) != workload.Exhausted {
		t.Errorf("one more: got %v, want it exhausted", err)
	}
	passes := func(what string) func(func(), error) {
		return func(_ func(), err error) {
			if err != nil {
				t.Errorf("%s: got %v, want it to pass", what, err)
			}
		}
	}
	operator := identity.WithCaller(t.Context(), identity.Caller{Name: "olga", Roles: []identity.Role{identity.Operator}})
	passes("another tenant")(s.AdmitCommand(t.Context(), "blue", "n1"))
	passes("another node")(s.AdmitCommand(t.Context(), "red", "n2"))
	passes("an operator")(s.AdmitCommand(operator, "red", "n1"))
	passes("a log")(s.takeStream(t.Context(), "logs", "red", "n1"))
	passes("a signal")(s.AdmitSignal(t.Context(), "n1"))
	release()
	passes("after one has ended")(s.AdmitCommand(t.Context(), "red", "n1"))
}

// The node sends each log at once, a byte to a chunk. If its session waited for the reader, the test
// would deadlock.
func TestAStalledReaderBlocksNoSessionAndLosesNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		log := bytes.Repeat([]byte("0123456789"), logWindow)
		ses := &session{requests: make(chan *sluicev1.ServerMessage), readers: map[uint64]func(*sluicev1.LogChunk){}}
		defer close(ses.requests)
		sent := make(chan struct{}, len(log))
		go func() {
			for m := range ses.requests {
				ses.mu.Lock()
				deliver := ses.readers[m.GetLog().GetId()]
				ses.mu.Unlock()
				if m.GetLog().GetCancel() {
					continue
				}
				for at := m.GetLog().GetOffset(); at < int64(len(log)); at++ {
					deliver(&sluicev1.LogChunk{Offset: at, Data: log[at : at+1]})
				}
				deliver(&sluicev1.LogChunk{Offset: int64(len(log)), End: true})
				sent <- struct{}{}
			}
		}()
		var got []byte
		fault, err := ses.readLog(t.Context(), logRead{job: 1, attempt: 1}, func(data []byte, _ int64) error {
			if len(got) == 0 {
				<-sent
			}
			got = append(got, data...)
			return nil
		})
		if fault != "" || err != nil || !bytes.Equal(got, log) {
			t.Errorf("got %q, the fault %q and the error %v, want %q", got, fault, err, log)
		}
	})
}
