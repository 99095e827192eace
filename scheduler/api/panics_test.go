package api

import (
	"context"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/api/metrics"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/part"
	"github.com/sluice-project/sluice/scheduler/parts/sessions"
	"github.com/sluice-project/sluice/workload"
)

type buggyMembers struct{ Members }

func (buggyMembers) Group(context.Context) part.Group { panic("private") }

func TestPanicsInMetricsAndIncidentsBecomeIncidents(t *testing.T) {
	f, _ := working(t)
	core := f.core()
	core.Members, core.Panics = buggyMembers{core.Members}, &part.Panics{Server: "s1", Logger: quiet()}
	open := state.IncidentsChanged{Begun: []string{"check-failing/s1/metrics", "crash-loop/n01/toy"}}
	if _, _, err := core.Propose(t.Context(), state.Command{Actor: "scheduler", Incidents: &open}); err != nil {
		t.Fatal(err)
	}

	scrape := httptest.NewRecorder()
	metrics.New(core, metrics.Config{Panics: core.Panics}).Handler().ServeHTTP(scrape, httptest.NewRequest(http.MethodGet, "/metrics", nil))
	if scrape.Code != http.StatusInternalServerError || strings.Contains(scrape.Body.String(), "private") {
		t.Errorf("got %d %q, want 500 without the panic's value", scrape.Code, scrape.Body)
	}

	var got []string
	for _, i := range NewOperator(core, quiet()).Incidents(t.Context()) {
		got = append(got, i.Key)
	}
	if want := []string{"check-failing/s1/incidents", "check-failing/s1/metrics", "crash-loop/n01/toy"}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

type buggyCaller struct {
	sluicev1.Operator_ExecJobServer
}

func (buggyCaller) Recv() (*sluicev1.Visit, error) { panic("bug") }

// silentNode sends nothing until its context ends.
type silentNode struct {
	sessions.ExecStream
	ctx context.Context
}

func (silentNode) Send(*sluicev1.Visit) error { return nil }

func (n silentNode) Recv() (*sluicev1.VisitReply, error) {
	<-n.ctx.Done()
	return nil, n.ctx.Err()
}

func TestAPanicInACommandsInputFailsTheCall(t *testing.T) {
	o := &operator{core: Core{Panics: &part.Panics{Logger: quiet()}}}
	ctx, hangUp := context.WithCancel(t.Context())
	defer hangUp()
	if err := o.relayStreams(buggyCaller{}, silentNode{ctx: ctx}, nil, hangUp); workload.KindOf(err) != workload.Internal {
		t.Errorf("got %v, want an internal error", err)
	}
}
