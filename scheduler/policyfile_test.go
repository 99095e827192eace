package scheduler

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/part"
	"github.com/sluice-project/sluice/scheduler/parts/policy/policyfile"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/test/testenv"
	"github.com/sluice-project/sluice/test/wait"
	"github.com/sluice-project/sluice/workload"
)

// fileWorld runs the policy files of two servers, pass by pass, against the log, etcd and API of one real server.
type fileWorld struct {
	t        *testing.T
	s        *Server
	dir      string
	leader   string
	services map[string]*policyfile.Service
}

type leadsAs struct {
	part.SyncedLog
	w  *fileWorld
	id string
}

func (l leadsAs) Leads() bool { return l.w.leader == l.id }

var fileServers = []string{"s1", "s2"}

func newFileWorld(t *testing.T) *fileWorld { return fileWorldOf(t, newTestGroup(t).start("s1")) }

func fileWorldOf(t *testing.T, s *Server) *fileWorld {
	w := &fileWorld{t: t, s: s, dir: t.TempDir(), leader: "s1", services: map[string]*policyfile.Service{}}
	wait.Until(t, "the cluster has its version", func() bool { return w.s.leads() && w.s.View().Has(state.FeatureSharedSettings) })
	w.restart()
	return w
}

func (w *fileWorld) path(id string) string { return filepath.Join(w.dir, id+".yaml") }

// restart drops all that the servers remember of their files.
func (w *fileWorld) restart() {
	for _, id := range fileServers {
		env := w.s.env
		env.Self = id
		w.services[id] = policyfile.New(env, leadsAs{w.s.cluster, w, id}, w.s.PolicySource(), w.s.operator.ApplyFile, w.path(id))
	}
	w.settle()
}

func (w *fileWorld) write(text string, servers ...string) {
	for _, id := range servers {
		expect.NoError(w.t, os.WriteFile(w.path(id), []byte(text), 0o600))
	}
	w.settle()
}

func (w *fileWorld) settle() {
	for range 3 {
		for _, id := range fileServers {
			w.services[id].Pass(w.t.Context())
		}
	}
}

// fault returns the text and the next step of a server's incident, or "".
func (w *fileWorld) fault(id string) string { return faultOf(w.services[id]) }

func faultOf(s *policyfile.Service) string {
	var d sluicev1.DescribeResponse
	if s.AddStatus(context.Background(), nil, &d); len(d.Faults) == 0 || d.Faults[0].Verdict != "fail" {
		return ""
	}
	return d.Faults[0].Text + " | " + d.Faults[0].Next
}

func (w *fileWorld) wantFault(id string, parts ...string) {
	w.t.Helper()
	for _, want := range parts {
		if got := w.fault(id); !strings.Contains(got, want) {
			w.t.Fatalf("the fault of %s: got %q, want %q in it", id, got, want)
		}
	}
}

func (w *fileWorld) asAnn() context.Context {
	return identity.WithCaller(w.t.Context(), identity.Caller{Name: "ann", Roles: []identity.Role{identity.Admin}})
}

func (w *fileWorld) byHand(document string, remove ...string) (notes string) {
	w.t.Helper()
	m, err := w.s.operator.ApplyPolicy(w.asAnn(), &sluicev1.ApplyPolicyRequest{Document: document, Delete: remove})
	awaitApplied(w.t, w.s, err)
	w.settle()
	return strings.Join(m.GetNotes(), "\n")
}

// awaitApplied checks the result of ApplyPolicy. On a busy machine, the leader may read etcd later than that call waits.
func awaitApplied(t *testing.T, s *Server, err error) {
	t.Helper()
	if workload.IsKept(err) {
		var stored config.Snapshot
		stored, err = s.PolicySource().Load(t.Context())
		wait.Until(t, "the change is in force", func() bool { return s.View().InForce(stored.Revision) })
	}
	expect.NoError(t, err)
}

// versions is a policy of Tenants and Feeds. It holds each document's price, by its key.
type versions map[string]int

func (p versions) text() string {
	var docs []string
	for _, key := range slices.Sorted(maps.Keys(p)) {
		if kind, name, _ := strings.Cut(key, "/"); kind == "Tenant" {
			docs = append(docs, fmt.Sprintf("{kind: Tenant, name: %s, transferPrice: %d USD/GPU-h}\n", name, p[key]))
		} else {
			docs = append(docs, fmt.Sprintf("{kind: Feed, name: %s, sources: [{value: \"%d\"}], currency: USD, unit: USD/MH/day}\n", name, p[key]))
		}
	}
	return strings.Join(docs, "---\n")
}

// differences compares the policy in force with the wanted one, apart from the Cluster.
func (w *fileWorld) differences(want versions) (diff []string) {
	var docs []config.Document
	if len(want) > 0 {
		var err error
		docs, err = config.Parse("want", []byte(want.text()))
		expect.NoError(w.t, err)
	}
	for _, d := range config.Diff(config.NewSet(docs...), w.s.View().Policy) {
		if d.Key.Kind != config.KindCluster {
			diff = append(diff, fmt.Sprintf("%s is %v %v", d.Key, d.Op, d.Fields))
		}
	}
	return diff
}

func (w *fileWorld) wantPolicy(when string, want versions) {
	w.t.Helper()
	if diff := w.differences(want); len(diff) > 0 {
		w.t.Fatalf("%s: got a policy in which %s, want %v", when, strings.Join(diff, ", "), want)
	}
}

// fileModel is the manual's account of a policy file. Changes of Feeds need approval.
type fileModel struct {
	policy  versions
	owned   map[string]bool // The file has written these, and nobody has changed them since.
	applied string
	taken   string   // This text is applied, waits or was rejected.
	waiting versions // It is nil unless a proposal waits.
	fault   string   // It is a part of the incident's text.
}

func (m *fileModel) change(file versions) {
	text := file.text()
	if text == m.taken {
		return
	}
	m.taken, m.waiting, m.fault = text, nil, ""
	if text == m.applied {
		return
	}
	m.waiting, m.fault = file, "waits for approval"
	after := m.after(file)
	if after["Feed/f"] == m.policy["Feed/f"] {
		m.approve()
	}
}

func (m *fileModel) after(file versions) versions {
	after := maps.Clone(m.policy)
	maps.DeleteFunc(after, func(key string, _ int) bool { return m.owned[key] })
	maps.Copy(after, file)
	return after
}

func (m *fileModel) approve() {
	m.policy, m.applied = m.after(m.waiting), m.waiting.text()
	clear(m.owned)
	for key := range m.waiting {
		m.owned[key] = true
	}
	m.waiting, m.fault = nil, ""
}

// refuse takes a file with a mistake, which withdraws a proposal and forgets a rejection.
func (m *fileModel) refuse() { m.taken, m.waiting, m.fault = m.applied, nil, "is refused" }

// The policy, the proposals and the incident follow the model through any order of edits, restarts and approvals.
func TestPolicyFileFollowsItsModel(t *testing.T) {
	t.Parallel()
	for seed := range uint64(testenv.Size(3, 12)) {
		t.Run(strconv.FormatUint(seed, 10), func(t *testing.T) { playPolicyFile(t, rand.New(rand.NewPCG(seed, 122))) })
	}
}

func playPolicyFile(t *testing.T, random *rand.Rand) {
	w := newFileWorld(t)
	w.byHand("{kind: Cluster, name: default, currency: USD, secondApprover: [Feed]}")
	m := fileModel{policy: versions{}, owned: map[string]bool{}}
	tenants := []string{"Tenant/a", "Tenant/b", "Tenant/c"}
	var files []versions
	var story []string
	onDisk := ""
	write := func(text string) {
		onDisk = text
		w.write(text, fileServers...)
	}
	textOf := func(file versions) string { return overwrite + file.text() } // Users may edit before the first file.
	take := func(file versions) {
		if m.fault == "is refused" {
			m.fault = ""
		}
		m.change(file)
		write(textOf(file))
	}
	for range 70 {
		before, step, quiet := w.s.View(), "", false
		switch n, key := random.IntN(20), tenants[random.IntN(len(tenants))]; {
		case n < 5:
			file := versions{key: 1 + random.IntN(2)}
			for _, other := range append(tenants[:3:3], "Feed/f") {
				if random.IntN(2) == 0 {
					file[other] = 1 + random.IntN(2)
				}
			}
			files, step = append(files, file), fmt.Sprint("the file becomes ", file)
			take(file)
		case n < 7 && len(files) > 0:
			file := files[max(len(files)-1-random.IntN(3), 0)]
			step = fmt.Sprint("the file goes back to ", file)
			take(file)
		case n < 8:
			mistake := []string{"{kind: Tenant, name: a, price: 1}", "{kind: [", "{kind: Site, name: x, zone: UTC, tariff: none}"}[random.IntN(3)]
			step = "the file becomes " + mistake
			m.refuse()
			write(mistake)
		case n < 9:
			step, quiet = "the file is empty and absent for a while", true
			w.write("# nothing\n---\n", fileServers...)
			expect.NoError(t, os.Remove(w.path(w.leader)))
			w.restart()
			write(onDisk)
		case n < 11:
			step, quiet = "the servers restart", true
			w.restart()
		case n < 12:
			step, quiet = "the other server leads", true
			w.leader = fileServers[1-slices.Index(fileServers, w.leader)]
			w.settle()
		case n < 14:
			price := 1 + random.IntN(3)
			step = fmt.Sprintf("ann sets %s to %d", key, price)
			m.owned[key] = m.owned[key] && m.policy[key] == price
			m.policy[key] = price
			w.byHand(versions{key: price}.text())
		case n < 16 && m.policy[key] != 0:
			step, m.owned[key] = "ann deletes "+key, false
			w.byHand("", key)
			if random.IntN(2) == 0 {
				delete(m.policy, key)
				break
			}
			step += " and creates it again"
			w.byHand(versions{key: m.policy[key]}.text())
		case m.waiting != nil:
			reject := random.IntN(4) == 0
			step = fmt.Sprintf("ann judges, reject: %v", reject)
			_, err := w.s.operator.JudgeProposal(w.asAnn(), &sluicev1.JudgeProposalRequest{Id: fmt.Sprint(before.Proposals[0].ID), Reject: reject})
			if err != nil {
				t.Fatalf("%s\n%s: got %v, want a proposal that can be judged", strings.Join(story, "\n"), step, err)
			}
			if reject {
				m.waiting, m.fault = nil, "was rejected"
			} else {
				m.approve()
			}
			w.settle()
		default:
			continue
		}
		story = append(story, step)
		after, told := w.s.View(), strings.Join(story, "\n")
		w.wantPolicy(told, m.policy)
		if got := w.fault(w.leader); (got == "") != (m.fault == "") || !strings.Contains(got, m.fault) {
			t.Fatalf("%s: got the fault %q, want %q", told, got, m.fault)
		}
		if got, want := len(after.Proposals), min(len(m.waiting), 1); got != want {
			t.Fatalf("%s: got %d proposals, want %d", told, got, want)
		}
		if quiet && (after.Revision != before.Revision || m.waiting != nil && after.Proposals[0].ID != before.Proposals[0].ID) {
			t.Fatalf("%s: got a new revision or proposal, want neither", told)
		}
	}
}

// A change of leader must not bring back an old wallet.
func TestAnOutdatedPolicyFileOfANewLeaderIsNotApplied(t *testing.T) {
	t.Parallel()
	w := newFileWorld(t)
	old, newer, newest := versions{"Tenant/a": 1}, versions{"Tenant/a": 2}, versions{"Tenant/a": 3}
	w.write(old.text(), "s1", "s2")
	w.write(newer.text(), "s1")
	w.leader = "s2"
	w.restart()
	w.wantPolicy("s2 leads with the old file", newer)
	w.wantFault("s2", "differs from the one that the cluster took last")

	w.write(newest.text(), "s1")
	w.wantPolicy("a follower's file has changed", newer)
	expect.Equal(t, "the fault of a follower that is ahead for a moment", w.fault("s1"), "")
	for range 60 {
		w.settle()
	}
	w.wantFault("s1", "is not applied")
	w.leader = "s1"
	w.restart()
	w.wantPolicy("the server with the changed file leads", newest)
	w.write(newest.text(), "s2")
	expect.Equal(t, "the faults of equal files", w.fault("s1")+w.fault("s2"), "")
}

// Nodes join after the first attempt, and a lone server's first pass may come before its term as the leader.
func TestNodesWaitForThePolicyFile(t *testing.T) {
	t.Parallel()
	w := newFileWorld(t)
	file := versions{"Tenant/a": 1}
	expect.NoError(t, os.WriteFile(w.path("s1"), []byte(file.text()), 0o600))
	w.leader = ""
	w.restart()
	done := w.services["s1"].Begin("")
	tried := func() bool {
		select {
		case <-done:
			return true
		default:
			return false
		}
	}
	expect.Equal(t, "tried before the term", tried(), false)
	w.leader = "s1"
	w.settle()
	expect.Equal(t, "tried in the term", tried(), true)
	w.wantPolicy("the first attempt is over", file)
}

func TestAPolicyFileThatIsBeingWrittenRemovesNothing(t *testing.T) {
	t.Parallel()
	w := newFileWorld(t)
	both := versions{"Tenant/a": 1, "Tenant/b": 1}
	w.write(both.text(), "s1")
	expect.NoError(t, os.WriteFile(w.path("s1"), []byte(versions{"Tenant/a": 1}.text()), 0o600))
	w.services["s1"].Pass(t.Context())
	w.wantPolicy("half of the file is there", both)
}

func TestAPolicyFileNamesItsMistakesAndWarnsPeople(t *testing.T) {
	t.Parallel()
	w := newFileWorld(t)
	for mistake, cause := range map[string]string{"feee: 1%": `did you mean "fee"`, "fee: [": "ends inside brackets"} {
		w.write("kind: Pool\nname: p\ncoin: RVN\npassword: hunter2\n"+mistake, "s1")
		w.wantFault("s1", w.path("s1")+" is refused", "line 5, column", cause, "correct the file")
		if got := w.fault("s1"); strings.Contains(got, "hunter2") {
			t.Errorf("got %q, want no password", got)
		}
	}
	expect.NoError(t, os.Mkdir(w.path("s2"), 0o700))
	w.write(versions{"Tenant/a": 1}.text(), "s1")
	w.wantFault("s2", "cannot be read", "not a regular file")
	if got := w.byHand(versions{"Tenant/a": 2, "Tenant/b": 1}.text()); !strings.Contains(got, w.path("s1")+" manages Tenant/a:") {
		t.Errorf("got the notes %q, want one that names the file and Tenant/a alone", got)
	}
}

// A Rig counts as a whole, so a rollback of the file also takes back its pools.
func TestAPolicyFileWithARig(t *testing.T) {
	t.Parallel()
	w := newFileWorld(t)
	mirror := httptest.NewServer(http.NotFoundHandler())
	defer mirror.Close()
	rig := "kind: Rig\nname: shed\nzone: UTC\npowerPrice: 0.1 USD/kWh\nprices: whattomine\npricesUrl: " + mirror.URL + "\nminers: [{name: rigel}]\npools:\n"
	pool := func(account string) string {
		return fmt.Sprintf("- {coin: RVN, url: \"stratum+tcp://%s\", account: %s}\n", mirror.Listener.Addr(), account)
	}
	pools := func() int { return len(slices.Collect(w.s.View().Policy.OfKind(config.KindPool))) }
	w.write(rig+pool("first")+strings.Replace(pool("second"), "RVN", "ETC", 1), "s1")
	expect.Equal(t, "fault and pools", fmt.Sprint(w.fault("s1"), pools()), "2")
	w.write(rig+pool("first"), "s1")
	expect.Equal(t, "fault and pools after a line has gone", fmt.Sprint(w.fault("s1"), pools()), "1")
}

func TestAPolicyFileKeepsASiteWithNodes(t *testing.T) {
	t.Parallel()
	w := newFileWorld(t)
	site := func(name string) string { return "{kind: Site, name: " + name + ", zone: UTC, power: {cap: 1kW}}" }
	w.write(site("mian"), "s1")
	w.write(site("main"), "s1")
	expect.Equal(t, "the fault after renaming an empty site", w.fault("s1"), "")
	_, _, err := w.s.Propose(t.Context(), state.Command{Node: &state.NodeRegistered{Node: "n1", Site: "main", Boot: "b"}})
	expect.NoError(t, err)
	w.write(site("dc1"), "s1")
	w.wantFault("s1", "would remove Site/main", "sluice node move n1")
	expect.Equal(t, "the site stays", w.s.View().Policy.Site("main") != nil, true)
}
