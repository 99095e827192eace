package authority

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/auth/login"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/part"
	"github.com/sluice-project/sluice/scheduler/store/raftlog"
	"github.com/sluice-project/sluice/test/expect"
)

// loneLog is the log of a cluster in which only s1 runs. The other members answer with the names in certified.
type loneLog struct {
	Group
	service   *Service
	certified map[string][]string // A member without an entry does not answer.
	starting  atomic.Bool
	// rival gets into the log just before the next proposal, if it is set.
	rival *state.Command

	mu    sync.Mutex
	state *state.State
}

// newLoneLog returns a new cluster. Its second member is a released server, which announces itself as s2.example.
func newLoneLog(t *testing.T, provider *login.Provider) *loneLog {
	g := &loneLog{state: state.New()}
	g.state.Apply(1, state.Command{Raise: &state.SchemaRaised{To: state.SchemaVersion, New: true}})
	g.state.Servers = map[string]state.ServerAnnounced{"s2": {GRPC: "s2.example:7070"}}
	keys, err := OpenKeys(Config{ID: "s1", Dir: t.TempDir(), Bootstrap: true, Advertise: "s1.example"})
	expect.NoError(t, err)
	g.service = New(part.Env{Self: "s1", Logger: slog.New(slog.DiscardHandler)}, g, nil, keys, part.Fixed(provider))
	return g
}

func (g *loneLog) View() *state.View {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.state.Clone().View()
}

func (g *loneLog) Propose(_ context.Context, c state.Command) (uint64, state.Result, error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.rival != nil {
		g.state.Apply(g.state.Index+1, *g.rival)
		g.rival = nil
	}
	c.Version = state.SchemaVersion
	result := g.state.Apply(g.state.Index+1, c)
	return g.state.Index, result, result.Err()
}

func (g *loneLog) Ask(ctx context.Context, m raftlog.Server) *sluicev1.DescribeResponse {
	names, answers := g.certified[m.ID]
	d := &sluicev1.DescribeResponse{CertificateNames: names}
	if m.ID == "s1" {
		g.service.AddStatus(ctx, nil, d)
	} else if !answers {
		return nil
	}
	return d
}

func (g *loneLog) Started() bool                           { return !g.starting.Load() }
func (*loneLog) Servers() []raftlog.Server                 { return []raftlog.Server{{ID: "s2"}, {ID: "s1"}} }
func (*loneLog) WaitApplied(context.Context, uint64) error { return nil }
func (*loneLog) CaughtUp(context.Context) error            { return nil }
func (*loneLog) CheckClock(context.Context) error          { return nil }
func (*loneLog) NeedsCertificate() bool                    { return false }

// run starts the loops that keep the names, until the test ends.
func (g *loneLog) run(t *testing.T) {
	var running sync.WaitGroup
	s := g.service
	running.Go(func() { _ = part.Run(t.Context(), s.renewCertificates, s.followNames, s.publishNames) }) // It ends with the context's error.
	t.Cleanup(running.Wait)
	time.Sleep(publishEvery / 2)
}

func describe(list *sluicev1.ClusterNames) (lines []string) {
	for _, n := range list.GetNames() {
		lines = append(lines, fmt.Sprintf("%s of %v, missing on %v", n.Name, n.Servers, n.MissingOn))
	}
	return lines
}

func manyNames(n int) (names []string) {
	for i := range n {
		names = append(names, fmt.Sprintf("n%d.example", i))
	}
	return names
}

func TestAChangeOfNamesWaitsBrieflyForTheNewCertificates(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newLoneLog(t, nil)
		g.run(t)
		change := func(req *sluicev1.ChangeNamesRequest, wantTimeout bool, want ...string) {
			t.Helper()
			began := time.Now()
			got, err := g.service.ChangeNames(t.Context(), req)
			expect.NoError(t, err)
			expect.Equal(t, "names", describe(got), want)
			expect.Equal(t, "waited in vain", time.Since(began) > renewalWait, wantTimeout)
		}
		const s1, s2 = "s1.example of [s1], missing on ", "s2.example of [s2], missing on []"
		add := &sluicev1.ChangeNamesRequest{Add: []string{"WWW.example"}}
		change(add, false, s1+"[]", s2, "www.example of [], missing on []")
		index := g.View().Index
		g.certified = map[string][]string{"s2": nil}
		change(add, true, s1+"[s2]", s2, "www.example of [], missing on [s2]")
		expect.Equal(t, "index after a change of nothing", g.View().Index, index)
		g.certified = map[string][]string{"s2": {"s1.example", "www.example"}}
		change(&sluicev1.ChangeNamesRequest{Remove: []string{"www.example"}}, true, s1+"[]", "s2.example of [s2], missing on [s2]")
		expect.Equal(t, "the certificate", namesIn(g.service.keys.cred.Leaf()), []string{"127.0.0.1", "::1", "localhost", "s1.example", "s2.example"})
	})
}

func TestABadChangeOfNamesChangesNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newLoneLog(t, nil)
		expect.NoError(t, g.service.RecordFirstNames(t.Context(), nil))
		before := namesOf(g.View())
		room := maxNames - len(before.Names)
		for _, c := range []struct {
			add, remove []string
			want        string
		}{
			{nil, nil, "no name is given"},
			{[]string{"a.example", "localhost"}, nil, `"localhost" reaches only the caller's own machine`},
			{[]string{"a.example"}, []string{"A.example"}, "a.example is to be both added and removed"},
			{[]string{"a.example"}, []string{"b.example"}, "the cluster has no name b.example"},
			{nil, []string{"s2.example"}, "s2.example is still a name of server s2"},
			{manyNames(room + 1), nil, tooManyNames().Error()},
			{nil, manyNames(maxNames + 1), tooManyNames().Error()},
		} {
			_, err := g.service.ChangeNames(t.Context(), &sluicev1.ChangeNamesRequest{Add: c.add, Remove: c.remove})
			expect.Equal(t, "error", fmt.Sprint(err), c.want)
			expect.Equal(t, "record", namesOf(g.View()), before)
		}
		_, err := g.service.ChangeNames(t.Context(), &sluicev1.ChangeNamesRequest{Add: append(manyNames(room), before.Names...)})
		expect.Equal(t, "error for as many names as fit", err, nil)
		expect.Equal(t, "error for a further server", g.service.RecordFirstNames(t.Context(), []string{"s3.example"}), tooManyNames())
	})
}

func TestAChangeOfNamesKeepsARivalsChange(t *testing.T) {
	for name, add := range map[string]func(*Service, context.Context, []string) error{
		"an admin":      func(s *Service, ctx context.Context, names []string) error { return s.commitNames(ctx, names, nil) },
		"a new cluster": (*Service).RecordFirstNames,
	} {
		synctest.Test(t, func(t *testing.T) {
			g := newLoneLog(t, nil)
			rival, err := nameRecord{Names: []string{"rival.example"}}.command()
			g.rival = &rival
			expect.NoError(t, errors.Join(err, add(g.service, t.Context(), []string{"new.example"})))
			expect.Equal(t, "first names after "+name, namesOf(g.View()).Names[:2], []string{"new.example", "rival.example"})
		})
	}
}

func TestAClusterWithoutSharedSettingsKeepsNoNames(t *testing.T) {
	g := newLoneLog(t, nil)
	g.state.Schema = int(state.FeatureSharedSettings) - 1
	expect.NoError(t, g.service.RecordFirstNames(t.Context(), nil))
	_, err := g.service.ChangeNames(t.Context(), &sluicev1.ChangeNamesRequest{Add: []string{"www.example"}})
	expect.Equal(t, "error", fmt.Sprint(err), part.NotRaisedError(int(state.FeatureSharedSettings), g.View().Agreed()).Error())
	expect.Equal(t, "names", describe(g.service.ListNames(t.Context())), nil)
}
