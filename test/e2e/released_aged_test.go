package e2e

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/test/released"
)

// The last release without blocks is upgraded server by server, with more than a year of hours in its state.
func TestAnAgedClusterUpgrades(t *testing.T) {
	t.Parallel()
	released.Each(t, func(t *testing.T, r released.Release) {
		if r.Commands == state.Version15 {
			upgradeAgedCluster(t, r)
		}
	})
}

func upgradeAgedCluster(t *testing.T, release released.Release) {
	h := newHome(t)
	today := h.exe
	h.exe = h.released(release)
	began := time.Now().UTC()
	c := restoreAsTrio(h, ageDemo(t, h))
	admin := c.cli()
	admin.program = h.exe // One program prints all reports, so only the servers can differ.
	want := agedReports(t, admin, c.servers[0], began)
	if bill := want["statement acme --month "+monthAfter(began, 6)]; !strings.Contains(bill, "Guaranteed GPUs") {
		t.Fatalf("a statement of the aged cluster: got %q, want a guarantee", bill)
	}
	compare := func(when string, s *server) {
		for command, got := range agedReports(t, admin, s, began) {
			expect.Equal(t, when+": "+command, got, want[command])
		}
	}

	h.exe = today
	for i, s := range c.servers {
		s.signal(t, syscall.SIGTERM)
		s.exit(t, 20*time.Second)
		s.start(h)
		compare("after the upgrade of "+s.id, s)
		if i == 0 {
			c.compareChecksums(t)
		}
	}
	before := stateBytes(t, c.cli(), h.path("before"))
	c.cli().must("", "cluster", "raise", "--yes")
	c.compareChecksums(t)
	after := stateBytes(t, c.cli(), h.path("after"))
	figure(t, "the state has %d bytes before the raise, and %d after it", before, after)
	if after > before/2 {
		t.Errorf("state after the raise: got %d bytes, want less than half of %d", after, before)
	}
	c.cli().must("", "ledger", "verify")

	last := c.servers[2] // It rebuilds its books from the blocks and the history.
	last.signal(t, syscall.SIGTERM)
	last.exit(t, 20*time.Second)
	expect.NoError(t, os.RemoveAll(filepath.Join(last.dir, "books")))
	last.start(h)
	compare("after the raise and a rebuild", last)
}

// ageDemo runs a demo with two customers for some hours in each of several seasons, and returns its data directory.
func ageDemo(t *testing.T, h *home) string {
	const seasons, season = 5, 100 * 24 * time.Hour
	dir := h.path("demo")
	for n := range seasons {
		d := startDev(t, h, "--speed", "3600", "--nodes", "1", "--asics", "1", "--data-dir", dir)
		for _, name := range []string{"acme", "lumen"} {
			tenant := fmt.Sprintf("{kind: Tenant, name: %s, guarantee: 1 GPU, prices: [{gpu: %d USD/GPU-h, guaranteed: 1 USD/GPU-h}]}", name, 2+n)
			d.must(tenant, "policy", "apply", "--yes", "-f", "-")
		}
		d.must("{kind: Target, name: ai, measure: devices, of: owned, use: training, min: 10%}", "policy", "apply", "--yes", "-f", "-")
		time.Sleep(3 * time.Second) // These are three hours of the market.
		if n == seasons-1 {
			d.must("", "cluster", "snapshot", "save", filepath.Join(dir, "backup"))
		}
		d.stop(t)
		clock, err := os.ReadFile(filepath.Join(dir, "market-clock"))
		expect.NoError(t, err)
		at, err := strconv.ParseInt(strings.TrimSpace(string(clock)), 10, 64)
		expect.NoError(t, err)
		h.write("demo/market-clock", fmt.Sprint(at+season.Milliseconds()))
	}
	return dir
}

// restoreAsTrio restores a demo's backup on one server, and lets two more join. Their market clock stands still, as the
// log is ahead of it.
func restoreAsTrio(h *home, demo string) *cluster {
	first := h.newServer("s1")
	c := &cluster{h: h, servers: []*server{first}}
	for _, id := range []string{"s2", "s3"} {
		c.servers = append(c.servers, h.newServer(id, "--join", first.grpc))
	}
	for _, s := range c.servers {
		expect.NoError(h.t, os.CopyFS(filepath.Join(s.dir, "ca"), os.DirFS(filepath.Join(demo, "server", "ca"))))
		expect.NoError(h.t, os.Chmod(filepath.Join(s.dir, "ca", "ca.key"), 0o600))
	}
	raft := strings.Replace(first.grpc, ":7070", ":7071", 1)
	(cli{h: h}).must("", "cluster", "snapshot", "restore", filepath.Join(demo, "backup"), "--data-dir", first.dir, "--id", first.id, "--raft", raft)
	expect.NoError(h.t, os.Rename(filepath.Join(demo, "token"), filepath.Join(first.dir, "admin-token")))
	for _, s := range c.servers {
		s.start(h)
	}
	c.connect()
	poll(h.t, 2*time.Minute, "three servers vote", func() (bool, string) {
		st, err := c.status(first)
		voters := slices.DeleteFunc(st.GetServers(), func(s *sluicev1.Server) bool { return !s.GetVoter() })
		return len(voters) == 3, fmt.Sprint(voters, err)
	})
	return c
}

func monthAfter(day time.Time, months int) string {
	return time.Date(day.Year(), day.Month()+time.Month(months), 1, 0, 0, 0, 0, time.UTC).Format("2006-01")
}

// agedReports returns one server's reports and statements of the first year, by their commands.
func agedReports(t *testing.T, admin cli, s *server, began time.Time) map[string]string {
	t.Helper()
	admin.env = append(slices.Clone(admin.env), "SLUICE_ADDR="+s.grpc)
	period := fmt.Sprintf(" --from %s --to %s", monthAfter(began, 0), monthAfter(began, 12))
	commands := []string{"months", "bridge --from " + monthAfter(began, 7), "workbook --from " + monthAfter(began, 0)}
	for _, report := range []string{"pnl --by day", "energy --by month", "coins", "tenants --by month", "costs", "corrections", "breakeven"} {
		commands = append(commands, report+period, report+period+" -o csv")
	}
	commands = append(commands, "journal"+period, "targets"+period)
	for n := range 12 {
		commands = append(commands, "statement acme --month "+monthAfter(began, n), "statement --month "+monthAfter(began, n))
	}
	reports := map[string]string{}
	ask := func(command string) {
		poll(t, 3*time.Minute, s.id+" has all of the report "+command, func() (bool, string) {
			a := admin.run("", strings.Fields("report "+command)...)
			reports[command] = a.out
			return a.code == 0 && a.out != "" && !strings.Contains(a.err, "history"), a.err
		})
	}
	// While this server does not listen, the program would ask another that it has learned of.
	poll(t, time.Minute, s.id+" answers", func() (bool, string) {
		_, err := s.GetStatus(brief(t, 10*time.Second), &sluicev1.GetStatusRequest{})
		return err == nil, fmt.Sprint(err)
	})
	ask("calls" + period) // The last release fills this database last, and only its tables warn.
	ask("pnl" + period)
	for _, command := range commands {
		ask(command)
	}
	return reports
}

// compareChecksums writes to the log until all servers have summed the same entry, and compares their sums.
func (c *cluster) compareChecksums(t *testing.T) {
	t.Helper()
	known := checksums(t, c.servers[0])
	poll(t, 5*time.Minute, "all servers sum one entry", func() (bool, string) {
		leader := c.leader()
		for range 100 {
			// A failed call only delays the next checksum.
			_, _ = leader.IssueToken(brief(t, 10*time.Second), &sluicev1.IssueTokenRequest{Kind: "node", Name: "spare"})
		}
		found := checksums(t, c.servers[0])
		for index, sums := range found {
			if known[index] == nil && len(sums) == len(c.servers) {
				distinct := slices.Compact(slices.Sorted(maps.Values(sums)))
				expect.Equal(t, fmt.Sprint("distinct checksums among ", sums), len(distinct), 1)
				return true, ""
			}
		}
		return false, fmt.Sprint(found)
	})
}

// checksums reads the servers' checksums from a history, by entry and server.
func checksums(t *testing.T, s *server) map[uint64]map[string]string {
	found := map[uint64]map[string]string{}
	names, err := filepath.Glob(filepath.Join(s.dir, "history", "*.jsonl"))
	expect.NoError(t, err)
	for _, name := range names {
		text, err := os.ReadFile(name)
		expect.NoError(t, err)
		for _, match := range regexp.MustCompile(`"summed":(\{[^}]*\})`).FindAllSubmatch(text, -1) {
			var sum state.StateSummed
			expect.NoError(t, json.Unmarshal(match[1], &sum))
			if found[sum.Index] == nil {
				found[sum.Index] = map[string]string{}
			}
			found[sum.Index][sum.Server] = sum.Sum
		}
	}
	return found
}

// stateBytes saves a backup, and returns the size of its fourth line, which is the state.
func stateBytes(t *testing.T, admin cli, file string) int {
	admin.must("", "cluster", "snapshot", "save", file)
	backup, err := os.ReadFile(file)
	expect.NoError(t, err)
	return len(bytes.SplitN(backup, []byte("\n"), 5)[3])
}
