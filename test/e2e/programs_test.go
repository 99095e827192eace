package e2e

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/http/httptrace"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/sluice-project/sluice/test/testenv"
)

// shellJob is a job of one GPU that runs a script.
func shellJob(name, script string) string {
	return fmt.Sprintf("kind: Job\nname: %s\ngang: {gpus: 1}\nrun: {command: [sh, -c, %q]}\nvalue: {bid: 9 USD/GPU-h}\n", name, script)
}

// Each generator builds a client from the address of the description, without a token. That
// client submits a job, and reads its log of many pieces, the fleet and an error.
func TestGeneratedClients(t *testing.T) {
	testenv.LongOnly(t, "it runs four generators and their compilers")
	t.Parallel()
	tools, err := filepath.Abs("../tools/generators")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(filepath.Join(tools, "node_modules")); err != nil {
		t.Fatal("the generators are not installed: make generators")
	}
	d := startDemo(t, "--no-jobs", "--nodes", "1", "--gpus-per-node", "2")
	dir := t.TempDir()
	entries, err := os.ReadDir(tools)
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range entries {
		from, to := filepath.Join(tools, e.Name()), filepath.Join(dir, e.Name())
		if e.IsDir() {
			err = os.Symlink(from, to)
		} else if data, bad := os.ReadFile(from); bad == nil {
			err = os.WriteFile(to, data, 0o600)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	description := d.ready.HTTP + "/api/openapi.json"
	venv := filepath.Join(tools, "../../.tmp/generators/bin")
	run := func(t *testing.T, command ...string) string {
		t.Helper()
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Minute)
		defer cancel()
		cmd := exec.CommandContext(ctx, command[0], command[1:]...)
		cmd.Dir = dir
		cmd.Env = append(os.Environ(), "SLUICE_URL="+d.ready.HTTP, "SLUICE_TOKEN="+d.ready.Env["SLUICE_TOKEN"], "PATH="+venv+":"+os.Getenv("PATH"),
			"JOB="+shellJob("long-log", "yes 123456789 | head -n 20000"))
		out, err := cmd.CombinedOutput()
		if err != nil {
			t.Fatalf("%v: %v\n%s", command, err, out)
		}
		return string(out)
	}
	var gpus struct{ Gpus []struct{} }
	d.get(t, "/api/v1/gpus", &gpus)
	works := func(t *testing.T, command ...string) {
		t.Helper()
		if out, want := run(t, command...), fmt.Sprintf("log=200000 end=true gpus=%d error=not_found\n", len(gpus.Gpus)); !strings.HasSuffix(out, want) {
			t.Errorf("%s, want %s", out, want)
		}
	}
	t.Run("openapi-typescript", func(t *testing.T) {
		run(t, "node_modules/.bin/openapi-typescript", description, "-o", "sluice.d.ts")
		works(t, "node_modules/.bin/tsx", "try_fetch.ts")
	})
	t.Run("hey-api", func(t *testing.T) {
		run(t, "node_modules/.bin/openapi-ts")
		works(t, "node_modules/.bin/tsx", "try_hey.ts")
	})
	t.Run("types", func(t *testing.T) { run(t, "node_modules/.bin/tsc") })
	t.Run("oapi-codegen", func(t *testing.T) {
		run(t, "go", "tool", "oapi-codegen", "-generate", "types,client", "-package", "main", "-o", "client.go", description)
		works(t, "go", "run", "try.go", "client.go")
	})
	t.Run("openapi-python-client", func(t *testing.T) {
		generator := filepath.Join(venv, "openapi-python-client")
		if _, err := os.Stat(generator); err != nil {
			t.Skip("openapi-python-client is not installed: make generators")
		}
		run(t, generator, "generate", "--url", description, "--meta", "none")
		works(t, filepath.Join(venv, "python"), "try_python.py")
	})
}

// The Python example has every line once, though its first calls meet a limit and the server
// is killed amid the log. The market clock goes on from where it was.
func TestPythonExampleSurvivesARestart(t *testing.T) {
	t.Parallel()
	python, err := exec.LookPath("python3")
	if err != nil {
		t.Skip("python3 is not installed")
	}
	h := newHome(t)
	start := func() *demo {
		_ = os.Remove(h.path("ready.json")) // of the start before, if there was one
		return startDemoIn(t, h, "--no-jobs", "--nodes", "1", "--gpus-per-node", "1", "--data-dir", h.path("kept"))
	}
	var serving atomic.Pointer[demo]
	serving.Store(start())
	proxy := &httputil.ReverseProxy{FlushInterval: -1, ErrorLog: log.New(io.Discard, "", 0), Rewrite: func(r *httputil.ProxyRequest) {
		to, _ := url.Parse(serving.Load().ready.HTTP) // the demo has just listened there
		r.SetURL(to)
	}}
	var submissions, logs atomic.Int32
	front := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if (r.Method == "POST" && submissions.Add(1) == 1) || (strings.HasSuffix(r.URL.Path, "/logs") && logs.Add(1) == 1) {
			w.Header().Set("Retry-After", "1")
			http.Error(w, `{"error": {"kind": "exhausted", "text": "too many calls", "next": "come back in 1s"}}`, http.StatusTooManyRequests)
			return
		}
		proxy.ServeHTTP(w, r)
	}))
	defer front.Close()

	gate := h.path("gate")
	job := h.write("job.yaml", shellJob("two-lines", "echo start; while [ ! -e "+gate+" ]; do sleep 0.1; done; echo end"))
	out, err := os.Create(h.path("follow.out"))
	if err != nil {
		t.Fatal(err)
	}
	defer out.Close()
	written := func() string {
		data, _ := os.ReadFile(out.Name()) // what is missing fails the comparison
		return string(data)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, python, examplesDir(t)+"/client/submit.py", job)
	cmd.Env = append(h.environ("SLUICE_URL="+front.URL, "SLUICE_TOKEN="+serving.Load().ready.Env["SLUICE_TOKEN"]), pythonPackage(t)...)
	var said bytes.Buffer
	cmd.Stdout, cmd.Stderr = out, &said
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	poll(t, time.Minute, "the first line has come", func() (bool, string) { return strings.Contains(written(), "start\n"), written() })

	clock := func() int64 {
		var jobs struct {
			MarketMs int64 `json:"market_ms"`
		}
		serving.Load().get(t, "/api/v1/jobs?rows=true", &jobs)
		return jobs.MarketMs
	}
	before := clock()
	poll(t, time.Minute, "the running demo has saved its clock", func() (bool, string) {
		data, err := os.ReadFile(h.path("kept", "market-clock"))
		saved, _ := strconv.ParseInt(strings.TrimSpace(string(data)), 10, 64)
		return saved >= before, fmt.Sprint(saved, err)
	})
	serving.Load().p.kill(t)
	serving.Store(start())
	if after := clock(); after <= before {
		t.Errorf("the market clock said %d, and says %d", before, after)
	}
	h.write("gate", "")
	if err := cmd.Wait(); err != nil || written() != "start\nend\n" {
		t.Errorf("%v\n%s\n%s", err, written(), &said)
	}
	serving.Load().stop(t)
}

// A document that left the folder is named, and with --prune it is drift and goes.
func TestFolderIsPruned(t *testing.T) {
	t.Parallel()
	d := startDemo(t, "--no-jobs", "--no-sim")
	d.write("policies/all.yaml", d.must("", "policy", "get", "-o", "yaml"))
	dir := d.path("policies")
	d.must("", "policy", "apply", "-f", dir, "-f", d.write("teamx.yaml", "kind: Tenant\nname: teamx\n"))
	d.write("policies/teamy.yaml", "kind: Tenant\nname: teamy\n")
	if a := d.run("", "policy", "apply", "-f", dir); a.code != 0 || !strings.Contains(a.err, "(--prune removes them): Tenant/teamx") {
		t.Errorf("apply without --prune: %+v", a)
	}
	if a := d.run("", "policy", "diff", "-f", dir, "--exit-code"); a.code != 0 || !strings.Contains(a.err, "Tenant/teamx") {
		t.Errorf("diff without --prune: %+v", a)
	}
	if a := d.run("", "policy", "plan", "-f", dir, "--exit-code", "--prune"); a.code != 9 || !strings.Contains(a.out, "- Tenant/teamx") || !strings.Contains(a.out, "--prune --check-index") {
		t.Errorf("plan with --prune: %+v", a)
	}
	d.write("policies/more/teamz.yaml", "kind: Tenant\nname: teamz\n")
	if a := d.run("", "policy", "apply", "-f", dir, "--prune"); a.code != 2 || !strings.Contains(a.err, "teamz.yaml, which is not read") {
		t.Errorf("--prune without -R: %+v", a)
	}
	d.must("", "policy", "apply", "-f", dir, "-R", "--prune")
	if out := d.must("", "policy", "diff", "-f", dir, "-R", "--prune", "--exit-code"); out != "no changes" || strings.Contains(d.must("", "policy", "get", "tenant"), "teamx") {
		t.Errorf("after the pruning: %s", out)
	}
}

// A follower waits for a log that has not begun, and a plan or dry run names a missing
// secret or tenant.
func TestCallsThatComeEarly(t *testing.T) {
	t.Parallel()
	d := startDemo(t, "--no-jobs", "--nodes", "1", "--gpus-per-node", "1")
	gate := d.path("gate")
	d.must(shellJob("first", "while [ ! -e "+gate+" ]; do sleep 0.1; done"), "job", "submit", "-")
	second := d.must(shellJob("second", "echo at last")+"after: [{job: first}]\n", "job", "submit", "-")
	req, err := http.NewRequestWithContext(brief(t, 3*time.Minute), http.MethodGet, d.ready.HTTP+"/api/v1/jobs/"+second+"/logs?follow=true&plain=true", nil)
	if err != nil {
		t.Fatal(err)
	}
	req.Header.Set("Authorization", "Bearer "+d.ready.Env["SLUICE_TOKEN"])
	req = req.WithContext(httptrace.WithClientTrace(req.Context(), &httptrace.ClientTrace{
		WroteRequest: func(httptrace.WroteRequestInfo) { _ = os.WriteFile(gate, nil, 0o600) }, // without it the request runs out of time
	}))
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	if text, err := io.ReadAll(resp.Body); err != nil || string(text) != "at last\n" {
		t.Errorf("%s, %q, %v", resp.Status, text, err)
	}

	if a := d.run(shellJob("typo", "true")+"tenant: nope\n", "job", "submit", "--dry-run", "-"); !strings.Contains(a.err, `no Tenant "nope"`) {
		t.Errorf("a job of an unknown tenant: %+v", a)
	}
	feed := "kind: Feed\nname: keyed\nsources: [{url: 'http://127.0.0.1:1/?key={secret}', secret: unset}]\ncurrency: USD\nunit: USD/kWh\n"
	if a := d.run(feed, "policy", "plan", "-f", "-"); !strings.Contains(a.out+a.err, "sluice secret set unset --policy") {
		t.Errorf("a feed without its secret: %+v", a)
	}
}
