package authority

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// starting is the cluster of a server that has a state, and may not know the newest.
type starting struct {
	Group
	started bool
	aside   error
}

func (g starting) Started() bool { return g.started }
func (g starting) Aside() error  { return g.aside }
func (g starting) View() *state.View {
	s := state.New()
	s.Index = 1
	return s.View()
}

// A server that has just started may not know a token yet, so it tells the caller to retry.
func TestATokenIsNotRefusedBeforeItCanBeKnown(t *testing.T) {
	if err := (tokenStore{starting{}}).Waiting(); workload.KindOf(err) != workload.Unavailable {
		t.Errorf("before it has caught up: %v", err)
	}
	behind := workload.Errorf(workload.Unavailable, "behind")
	if err := (tokenStore{starting{started: true, aside: behind}}).Waiting(); workload.KindOf(err) != workload.Unavailable {
		t.Errorf("while it steps aside: got %v, want %v", err, behind)
	}
	if err := (tokenStore{starting{started: true}}).Waiting(); err != nil {
		t.Error(err)
	}
}
