package api

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// A miner that fails is in the list with its price, and the log knows who sees to it.
func TestIncidentsAreTakenAndDropped(t *testing.T) {
	f, op := working(t)
	ann := as(t, "ann", identity.Operator)
	list := func(req *sluicev1.ListIncidentsRequest) []*sluicev1.Incident {
		t.Helper()
		m, err := op.ListIncidents(ann, req)
		if err != nil {
			t.Fatal(err)
		}
		return m.GetIncidents()
	}
	if got := list(&sluicev1.ListIncidentsRequest{}); len(got) != 0 {
		t.Fatalf("all is well, and there are %v", got)
	}
	for range 2 {
		f.crash("n01/0", 2, workload.Quit{Miner: "toy", Said: "unknown flag", Wait: 2000, Ran: 1000})
	}
	f.feedFaults = []*sluicev1.FeedFault{{Feed: "kas", Text: "no such file"}}
	f.invalid = nil
	got := list(&sluicev1.ListIncidentsRequest{Site: "hall-1", Kind: "crash-loop"})
	if len(got) != 1 || got[0].GetKey() != "crash-loop/n01/toy" || got[0].GetCostMicroPerHour() <= 0 || got[0].GetWhat() != "n01/0" || got[0].GetCommand() != "sluice policy get Miner/toy" {
		t.Fatalf("%v", got)
	}
	if _, err := op.ListIncidents(ann, &sluicev1.ListIncidentsRequest{Kind: "crash"}); kindOf(err) != workload.Invalid {
		t.Errorf("no such kind: %v", err)
	}
	key := got[0].GetKey()
	if m, err := op.TakeIncident(ann, &sluicev1.TakeIncidentRequest{Key: key, Note: "new flags"}); err != nil || m.GetOwner() != "ann" || m.GetNote() != "new flags" || m.GetTakenMs() == 0 {
		t.Errorf("%v, %v", m, err)
	}
	if _, err := op.TakeIncident(as(t, "bob", identity.Operator), &sluicev1.TakeIncidentRequest{Key: key}); kindOf(err) != workload.Conflict {
		t.Errorf("bob takes it, too: %v", err)
	}
	if free := list(&sluicev1.ListIncidentsRequest{Free: true}); len(free) != 1 || free[0].GetKind() != "feed-unreadable" {
		t.Errorf("free are %v", free)
	}
	if m, err := op.DropIncident(ann, &sluicev1.DropIncidentRequest{Key: key}); err != nil || m.GetOwner() != "" {
		t.Errorf("%v, %v", m, err)
	}
	if _, err := op.TakeIncident(ann, &sluicev1.TakeIncidentRequest{Key: "crash-loop/n99"}); kindOf(err) != workload.NotFound {
		t.Errorf("of a node that there is not: %v", err)
	}
}

func TestCallersHearWhatTheyMay(t *testing.T) {
	_, op := working(t)
	for role, issues := range map[identity.Role]bool{identity.Viewer: false, identity.Admin: true} {
		m, err := op.GetCaller(as(t, "ann", role), &sluicev1.GetCallerRequest{})
		if err != nil || m.GetName() != "ann" || slices.Contains(m.GetMay(), "IssueToken") != issues || !slices.Contains(m.GetMay(), "GetStatus") {
			t.Errorf("%s: %v, %v", role, m, err)
		}
	}
	north := identity.WithCaller(t.Context(), identity.Caller{Name: "ned", Sites: []workload.SiteName{"north"}})
	if m, err := op.GetCaller(north, &sluicev1.GetCallerRequest{}); err != nil || !slices.Equal(m.GetSites(), []string{"north"}) {
		t.Errorf("who operates one site: %v, %v", m, err)
	}
}

// The command is typed into a shell, whatever a hall is called.
func TestJoinCommand(t *testing.T) {
	_, op := working(t)
	admin := as(t, "ann", identity.Admin)
	m, err := op.IssueToken(admin, &sluicev1.IssueTokenRequest{Kind: "node", Name: "n07", Site: "hall-1", Hall: "it's $HOME"})
	if want := `sluice agent --servers 192.0.2.9:7070 --node n07 --site hall-1 --hall 'it'\''s $HOME' --join-token secret`; err != nil || m.GetJoinCommand() != want {
		t.Errorf("%s\n%s, %v", m.GetJoinCommand(), want, err)
	}
	if _, err := op.IssueToken(admin, &sluicev1.IssueTokenRequest{Kind: "node", Site: "a\nb"}); kindOf(err) != workload.Invalid || !strings.Contains(err.Error(), "control") {
		t.Errorf("two lines: %v", err)
	}
}

func TestACallerLearnsItsTenantsAndTheirTimeLimits(t *testing.T) {
	c := newSharedCluster(t, config.LimitsEnforced, "limits: {defaultTime: 2h, maxTime: 8h}")
	m, err := c.op.GetCaller(c.rita, &sluicev1.GetCallerRequest{})
	expect.NoError(t, err)
	expect.Equal(t, "tenants, default and longest time", fmt.Sprint(m.GetTenants(), m.GetDefaultTimeMs(), m.GetMaxTimeMs()),
		fmt.Sprint([]string{"red"}, 2*workload.HourMillis, 8*workload.HourMillis))
}
