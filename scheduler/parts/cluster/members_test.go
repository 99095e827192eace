package cluster

import (
	"context"
	"net"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/part"
	"github.com/sluice-project/sluice/scheduler/store/raftlog"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// emptyMachine serves a log that gets no commands.
type emptyMachine struct{ Machine }

func (emptyMachine) View() *state.View { return state.New().View() }

// fixedStatus stands for the other parts of a server.
type fixedStatus struct{ facts *sluicev1.DescribeResponse }

func (s fixedStatus) AddStatus(_ context.Context, _ *sluicev1.DescribeRequest, d *sluicev1.DescribeResponse) {
	proto.Merge(d, s.facts)
}

// loneServer returns s1, the only voter of its group. It may not have been elected yet.
func loneServer(t *testing.T) *Service {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	expect.NoError(t, err)
	s := &Service{Env: part.Env{Self: "s1", Cluster: "hall", Version: "v1", Dir: t.TempDir()}, conf: Config{Machine: emptyMachine{}},
		schema: state.SchemaVersion, wall: wallWatch{read: readClocks}}
	s.replica, err = raftlog.Open(raftlog.Config{ID: s.Self, Dir: Dir(s.Dir), Listener: listener, Bootstrap: true,
		Machine: s.conf.Machine, WriteDeadline: time.Hour})
	expect.NoError(t, err)
	t.Cleanup(func() { s.Close() })
	return s
}

func TestAMemberShowsWhatItsPartsReport(t *testing.T) {
	t.Parallel()
	s := loneServer(t)
	facts := &sluicev1.DescribeResponse{CertificateUntilMs: 7, HistoryComplete: true, Keyless: true,
		BooksCopy: "behind", StoreTrouble: "full", MetricsTrouble: "port in use",
		Backups:        &sluicev1.Backups{Trouble: "no room"},
		BooksCondition: &sluicev1.Condition{},
		StoreCondition: &sluicev1.Condition{},
		DataStore:      &sluicev1.DataStoreStatus{},
		Settings:       []*sluicev1.ServerSetting{{}},
		Holdings:       []*sluicev1.Holding{{}},
		PolicyFile:     &sluicev1.PolicyFileStatus{Path: "policy.yaml"}}
	s.Attach(Parts{StatusSources: []StatusSource{fixedStatus{facts}}})

	group := s.Members(t.Context())
	if len(group.Members) != 1 {
		t.Fatalf("got the members %v, want s1 alone", group.Members)
	}
	m := group.Members[0]
	expect.Equal(t, "names", []string{group.Cluster, group.Self, m.Id, m.Version, m.RaftAddress}, []string{"hall", "s1", "s1", "v1", s.RaftAddress()})
	expect.Equal(t, "the command version that all read", group.CommandsReady, state.SchemaVersion)
	expect.Equal(t, "it tells its disk's size", m.DiskSize > 0, true)
	for field, want := range facts.ProtoReflect().Range {
		shown := m.ProtoReflect().Descriptor().Fields().ByName(field.Name())
		if got := m.ProtoReflect().Get(shown); !m.ProtoReflect().Has(shown) || !got.Equal(want) {
			t.Errorf("%s: got %v, want that of %v", field.Name(), m, facts)
		}
	}
}

func TestAServerThatDoesNotAnswerIsListedAsUnreachable(t *testing.T) {
	t.Parallel()
	got, _ := loneServer(t).describeMember(t.Context(), raftlog.Server{ID: "s2", Voter: true}, "") // It has no address yet.
	if want := (&sluicev1.Member{Id: "s2", State: "unreachable", Voter: true, DiskFree: -1, DiskSize: -1}); !proto.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestTheOldestVoterLimitsTheCommandVersion(t *testing.T) {
	voter := func(commands int32) *sluicev1.Member { return &sluicev1.Member{Voter: true, Commands: commands} }
	for name, c := range map[string]struct {
		members []*sluicev1.Member
		want    int32
	}{
		"an older voter":       {[]*sluicev1.Member{voter(5), voter(4), voter(6)}, 4},
		"an unreachable voter": {[]*sluicev1.Member{voter(0), voter(5)}, 0},
		"servers that join":    {[]*sluicev1.Member{voter(5), {Commands: 4}, {}}, 5},
	} {
		expect.Equal(t, name, readByAll(c.members), c.want)
	}
}

func TestTheOnlyVoterNeitherHandsOverNorLeaves(t *testing.T) {
	t.Parallel()
	s := loneServer(t)
	kept, err := s.HandOver(t.Context(), &sluicev1.TransferLeadershipRequest{Server: "s1"})
	expect.NoError(t, err)
	expect.Equal(t, "the leader after a handover to itself", kept.Leader, "s1")
	_, err = s.HandOver(t.Context(), &sluicev1.TransferLeadershipRequest{})
	expect.Equal(t, "a handover to any other", workload.KindOf(err), workload.Conflict)
	_, err = s.Remove(t.Context(), &sluicev1.RemoveServerRequest{Server: "s1", Force: true}, nil)
	expect.Equal(t, "its removal", workload.KindOf(err), workload.Conflict)
}
