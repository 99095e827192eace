package scheduler

import (
	"bytes"
	"context"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/store/etcd/etcdtest"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/test/testenv"
	"github.com/sluice-project/sluice/test/wait"
)

var damageSeeds = flag.Int("damages", 3, "how many seeded damages of etcd's folder to play")

// policyWriter adds tenants, and knows the policy that must result.
type policyWriter struct {
	g     *testGroup
	admin context.Context
	want  []config.Document
}

// write adds a tenant through a server. Its log and its etcd must then hold all tenants so far.
func (w *policyWriter) write(s *Server) {
	t := w.g.t
	t.Helper()
	text := fmt.Sprintf("{kind: Tenant, name: team-%d, transferPrice: 1.25 USD/GPU-h}", len(w.want))
	added, err := config.Parse("tenant", []byte(text))
	expect.Equal(t, "the parser's error", err, nil)
	w.want = append(w.want, added...)
	w.g.apply(w.admin, sluicev1.NewOperatorClient(connectClient(w.g.t, s)), &sluicev1.ApplyPolicyRequest{Document: text})
	var stored config.Snapshot
	wait.Until(t, "etcd and the log have one revision", func() bool {
		stored, err = s.store.Load(t.Context())
		return err == nil && stored.Revision == s.cluster.View().Revision && s.cluster.View().Policy.Len() >= len(w.want)
	})
	want := config.NewSet(w.want...)
	for place, got := range map[string]*config.Set{"etcd": stored.Set(), "the log": s.cluster.View().Policy} {
		if !got.Equal(want) || len(stored.Invalid) > 0 {
			t.Fatalf("%s: got %s with the issues %v, want %s", place, renderAll(got), stored.Invalid, renderAll(want))
		}
	}
}

func renderAll(policy *config.Set) (text []byte) {
	for d := range policy.All() {
		text = append(text, config.Render(d)...)
	}
	return text
}

// embeddedGroup starts servers that embed etcd, and writes through each.
func embeddedGroup(t *testing.T, size int) (*policyWriter, []*Server) {
	g := newTestGroup(t)
	g.store = ""
	servers := []*Server{g.start("s1")}
	g.elect(servers[0])
	w := &policyWriter{g: g, admin: g.asAdmin(servers[0], "ann")}
	for i := 2; i <= size; i++ {
		servers = append(servers, g.start(fmt.Sprint("s", i), servers[0].GRPCAddr()))
	}
	for _, s := range servers {
		wait.Until(t, s.conf.ID+" has started", s.cluster.Started)
		w.write(s)
	}
	return w, servers
}

// damageFolder harms a stopped member. Seed 0 makes etcd panic, and seed 1 changes a price silently.
func damageFolder(dir string, seed int) (what string, err error) {
	rng := rand.New(rand.NewPCG(uint64(seed), 0))
	file := filepath.Join(dir, "member/snap/db")
	logs, _ := filepath.Glob(filepath.Join(dir, "member/wal/*.wal"))
	const kinds = 10
	if seed/kinds%2 == 1 {
		file = logs[0]
	}
	data, err := os.ReadFile(file)
	if err != nil {
		return "", err
	}
	used := len(bytes.TrimRight(data, "\x00"))
	part := filepath.Join(dir, []string{"", "member", "member/wal", "member/snap", "seat.json"}[seed/kinds%5])
	if _, err := os.Stat(part); err != nil { // A lone member has no seat.json.
		part = logs[0]
	}
	intact := bytes.Clone(data)
	switch seed % kinds {
	case 0:
		what = "zeroed pages"
		clear(data[min(8192, used/2):])
	case 1:
		what, data = "a changed price", bytes.ReplaceAll(data, []byte("1.25"), []byte("9.25"))
	case 2:
		what, data = "a lost end", data[:rng.IntN(used)]
	case 3:
		what = "flipped bits"
		for range 30 {
			data[rng.IntN(used)] ^= 1 << rng.IntN(8)
		}
	case 4:
		what = "a misplaced page"
		copy(data[rng.IntN(used)&^4095:], data[rng.IntN(used)&^4095:][:4096])
	case 5:
		what, data = "a changed key", bytes.ReplaceAll(data, []byte("Tenant/team-0"), []byte("Tenant/teal-0"))
	case 6:
		what, data = "no bytes", nil
	case 7:
		return "no " + file, os.Remove(file)
	case 8:
		return "no " + part, os.RemoveAll(part)
	case 9:
		what, file, data = "a text", part, []byte("damaged")
		if err := os.RemoveAll(part); err != nil {
			return "", err
		}
	}
	if bytes.Equal(data, intact) {
		what = "a flipped byte"
		data[rng.IntN(used)] ^= 0xff
	}
	return what + " in " + file, os.WriteFile(file, data, 0o600)
}

// forOneAndThree runs a test on a lone server and on three.
func forOneAndThree(t *testing.T, test func(*testing.T, *policyWriter, []*Server)) {
	for _, size := range []int{1, 3} {
		t.Run(fmt.Sprint(size), func(t *testing.T) {
			t.Parallel()
			w, servers := embeddedGroup(t, size)
			test(t, w, servers)
		})
	}
}

func TestADamagedEtcdIsRebuilt(t *testing.T) {
	t.Parallel()
	forOneAndThree(t, func(t *testing.T, w *policyWriter, servers []*Server) {
		conf := servers[len(servers)-1].conf
		dir := filepath.Join(conf.Dir, "etcd")
		former := func() []string {
			found, _ := filepath.Glob(dir + ".former*")
			return found
		}
		w.g.stop[conf.ID]()
		before := former()
		w.write(w.g.start(conf.ID, conf.Join...))
		expect.Equal(t, "folders set aside after a start without damage", former(), before)
		for seed := range *damageSeeds {
			w.g.stop[conf.ID]()
			what, err := damageFolder(dir, seed)
			expect.Equal(t, "the damage's error", err, nil)
			t.Logf("seed %d: %s", seed, what)
			w.write(w.g.start(conf.ID, conf.Join...))
		}
		if got := former(); len(got) < 1 || len(got) > 3 {
			t.Errorf("got the former folders %v, want one to three", got)
		}
	})
}

func TestAnAlarmOfEtcdShowsAndEnds(t *testing.T) {
	testenv.LongOnly(t, "waits for a member's grace")
	t.Parallel()
	forOneAndThree(t, func(t *testing.T, w *policyWriter, servers []*Server) {
		s := servers[0]
		works := func() bool {
			condition, _, _ := s.policy.PolicyState()
			return condition.Works()
		}
		socket := "unix://" + filepath.Join(s.conf.Dir, "etcd/client.sock")
		expect.Equal(t, "the alarm's error", etcdtest.RaiseAlarm(t.Context(), socket, "NOSPACE"), nil)
		w.write(s)
		expect.Equal(t, "the alarm's error", etcdtest.RaiseAlarm(t.Context(), socket, "CORRUPT"), nil)
		expect.Equal(t, "the store works under an alarm", works(), false)
		wait.Until(t, "the store works", works)
		for _, s := range servers {
			w.write(s)
		}
	})
}

func TestServersLeaveAFullSeparateEtcd(t *testing.T) {
	testenv.LongOnly(t, "waits for a handover and a trial write")
	t.Parallel()
	g := newTestGroup(t)
	s1, s2, s3 := g.three()
	w := &policyWriter{g: g, admin: g.asAdmin(s1, "ann"), want: slices.Collect(s1.cluster.View().Policy.All())}
	separate := g.store
	g.store = ""
	embed := func(s, other *Server) *Server {
		g.stop[s.conf.ID]()
		s = g.start(s.conf.ID, other.GRPCAddr())
		wait.Until(t, s.conf.ID+" is back", s.announced)
		return s
	}
	s2, s3 = embed(s2, s1), embed(s3, s1)
	g.elect(s2, s1, s3)
	w.write(s1)
	expect.Equal(t, "the generation while s1 names the separate etcd", s1.cluster.View().EtcdGeneration, 0)

	expect.Equal(t, "the alarm's error", etcdtest.RaiseAlarm(t.Context(), separate, "NOSPACE"), nil)
	wait.Until(t, "the full etcd counts as failing", func() bool {
		condition, _, _ := s1.policy.PolicyState()
		return !condition.Works()
	})
	for _, s := range []*Server{embed(s1, s2), s2, s3} {
		w.write(s)
	}
}
