package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// startExampleDemo begins on a Saturday early in a month, where the example's tariff has no
// evening peak. Its demand charge spreads over the hours that the month has left, and parks
// every miner of a new site in the last days.
func startExampleDemo(t *testing.T) *demo {
	t.Helper()
	d := startDemoAt(t, time.January, 2, "--no-jobs", "--nodes", "1", "--asics", "1", "--speed", "60")
	d.steady("0.03")
	return d
}

// examplePolicy copies the example policy with the address of a pool that is surely
// the demo's own: another may have the port that the example names.
func (d *demo) examplePolicy(t *testing.T) (dir string, files []string) {
	t.Helper()
	pool := d.must("", "policy", "get", "Pool/practice-btc")
	_, pool, _ = strings.Cut(pool, "stratum+tcp://")
	pool = strings.TrimRight(strings.Fields(pool)[0], `]"',`)
	paths, err := filepath.Glob(filepath.Join(examplesDir(t), "policy/*.yaml"))
	if err != nil || len(paths) < 10 {
		t.Fatalf("%d files, %v", len(paths), err)
	}
	for _, path := range paths {
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		files = append(files, d.write("policy/"+filepath.Base(path), strings.ReplaceAll(string(text), "127.0.0.1:3333", pool)))
	}
	return d.path("policy"), files
}

// mines waits until miners of each node have accepted shares, and no device of them
// does anything else.
func (d *demo) mines(t *testing.T, nodes map[string]int) {
	t.Helper()
	poll(t, time.Minute, "every node mines", func() (bool, string) {
		mine, paid, list := map[string]int{}, map[string]int{}, d.gpus()
		for _, g := range list {
			if g.Use == "mining" {
				mine[g.Node]++
				if g.Accepted > 0 {
					paid[g.Node]++
				}
			}
		}
		for node, n := range nodes {
			if mine[node] != n || paid[node] == 0 {
				return false, fmt.Sprintf("mine %v, with shares %v\n%+v", mine, paid, list)
			}
		}
		return true, ""
	})
}

func (d *demo) trains(t *testing.T, example string, gpus int) {
	t.Helper()
	id := d.must(d.must("", "example", example), "job", "submit", "-")
	poll(t, 30*time.Second, example+" trains", func() (bool, string) {
		j := d.job(id)
		ok := len(j.Attempts) > 0 && j.Attempts[0].Phase == "running" && len(j.Attempts[0].Devices) == gpus
		return ok && lossLine.MatchString(d.must("", "job", "logs", id)), fmt.Sprintf("%+v", j)
	})
}

// The folder comes into force as one change, in whatever order its files refer to each
// other. Devices mine and train under it: those of the demo, and those of a node at the
// place that it describes.
func TestExamplePolicyAsAFolder(t *testing.T) {
	t.Parallel() // it mostly waits
	d := startExampleDemo(t)
	dir, files := d.examplePolicy(t)
	before := d.status().ConfigRevision

	// One slip in one file, which only the server can see: its place, and nothing is changed.
	site := files[slicesIndex(t, files, "site.yaml")]
	good, err := os.ReadFile(site)
	if err != nil {
		t.Fatal(err)
	}
	d.write("policy/site.yaml", strings.Replace(string(good), "tariff: hall-1-table", "tariff: hall-1-tabel", 1))
	line := 1 + strings.Count(string(good[:strings.Index(string(good), "tariff: hall")]), "\n")
	a := d.run("", "policy", "apply", "--yes", "-f", dir)
	if want := fmt.Sprintf("error: %s:%d:1: tariff: there is no Tariff named \"hall-1-tabel\"\n", site, line); a.code != 7 || !strings.Contains(a.err, want) || !strings.Contains(a.err, "hall-1-table") {
		t.Errorf("exit code %d, no %q in\n%s", a.code, want, a.err)
	}
	if now := d.status().ConfigRevision; now != before {
		t.Errorf("the policy went from revision %d to %d", before, now)
	}

	d.write("policy/site.yaml", string(good))
	if a := d.run("", "policy", "apply", "--yes", "-f", dir); a.code != 0 || strings.Count(a.out, "applied as revision") != 1 {
		t.Fatalf("exit code %d\n%s%s", a.code, a.out, a.err)
	}
	if out := d.must("", "policy", "diff", "-f", dir, "-f", site); out != "no changes" {
		t.Errorf("after it was applied:\n%s", out)
	}
	d.start("agent-h01", []string{"SLUICE_JOIN_TOKEN=" + d.must("", "token", "node", "h01")}, "agent", "--node", "h01", "--site", "hall-1", "--hall", "air", "--rack", "r1",
		"--address", "127.0.0.1", "--data-dir", d.path("h01"), "--own-accounts=false", "--servers", d.ready.Env["SLUICE_ADDR"], "--sim", "4xRTX 3080")
	d.mines(t, map[string]int{"n01": 4, "a01": 1, "h01": 4})
	d.trains(t, "train", 4)
}

func slicesIndex(t *testing.T, files []string, name string) int {
	t.Helper()
	for i, f := range files {
		if filepath.Base(f) == name {
			return i
		}
	}
	t.Fatalf("no %s in %v", name, files)
	return 0
}

// Each file can be applied to a running demo by itself, once what it refers to is there,
// and devices go on to mine and train.
func TestExamplePolicyFileByFile(t *testing.T) {
	t.Parallel() // it mostly waits
	d := startExampleDemo(t)
	_, files := d.examplePolicy(t)
	order := []string{"cluster", "feeds", "coins", "wallets", "pools", "miners", "profiles", "tenants", "tariff", "site", "calendars", "targets"}
	if len(order) != len(files) {
		t.Fatalf("%d files, %d are tried", len(files), len(order))
	}
	for _, name := range order {
		if out := d.must("", "policy", "apply", "--yes", "-f", files[slicesIndex(t, files, name+".yaml")]); !strings.Contains(out, "applied as revision") {
			t.Errorf("%s:\n%s", name, out)
		}
		d.settled(t, 0, 5)
	}
	d.mines(t, map[string]int{"n01": 4, "a01": 1})
	d.trains(t, "pair", 2)
}
