package api

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/testenv"
	"github.com/sluice-project/sluice/test/wait"
	"github.com/sluice-project/sluice/workload"
)

const monitoring = "../../deploy/monitoring/"

// tool finds a program of Debian's prometheus.
func tool(t *testing.T, name string) string {
	t.Helper()
	testenv.LongOnly(t, "it runs "+name)
	path, err := exec.LookPath(name)
	if err != nil {
		t.Skipf("%s is not installed (Debian: prometheus)", name)
	}
	return path
}

// hall is a site whose devices report what devices report.
func hall(t *testing.T) *site {
	s := serve(t)
	s.feedFaults = []*sluicev1.FeedFault{{Feed: "kas", Text: "refused", AgeMs: 90_000}}
	s.advance(2 * time.Hour) // of accounts
	s.observe()
	s.mu.Lock()
	s.state.Targets = map[string]state.TargetRecord{"ai-share": {Now: &state.TargetStatus{Name: "ai-share", Reached: 0, Min: 100_000, Max: -1, Cost: 2_000_000}}}
	s.mu.Unlock()
	for _, d := range s.View().Devices.All() {
		sample := workload.Sample{Device: d.ID, At: workload.InstantOf(time.Now()), Watts: 280, MilliC: 61_500, Utilisation: 990_000, MemoryUsed: 5 << 30, Hashrate: 612_000_000_000, Accepted: 40, Rejected: 2,
			Vitals: &workload.Vitals{CoreMHz: 1710, MemoryMHz: 9501, Throttle: 0x88, LimitMW: 320_500, EnergyMJ: 36_000, Uncorrected: 2, Links: 12, Xid: 48, Xids: 3}}
		s.samples[d.ID] = sample
	}
	return s
}

// TestMetricsAreWellFormed asks the linter that people who run Prometheus ask.
func TestMetricsAreWellFormed(t *testing.T) {
	s := hall(t)
	promtool := tool(t, "promtool")
	for path, allowed := range map[string]string{"/metrics": "", "/metrics/devices": "label names should be written in 'snake_case'"} { // NVIDIA's modelName
		code, body, _ := s.do("GET", path, identity.Metrics, "")
		if code != 200 {
			t.Fatalf("%s: %d %s", path, code, body)
		}
		cmd := exec.CommandContext(t.Context(), promtool, "check", "metrics")
		cmd.Stdin = strings.NewReader(body)
		out, err := cmd.CombinedOutput()
		for line := range strings.Lines(string(out)) {
			named := strings.HasPrefix(line, "DCGM_") && strings.Contains(line, `"_total" suffix`) // by NVIDIA as well
			if !named && (allowed == "" || !strings.Contains(line, allowed)) {
				t.Errorf("%s: %s", path, line)
			}
		}
		if err != nil && allowed == "" {
			t.Errorf("%s: %v", path, err)
		}
	}
}

// TestAlerts plays each fault to the rules. TestLinksResolve follows the links to their runbooks.
func TestAlerts(t *testing.T) {
	t.Parallel()
	rules, err := os.ReadFile(monitoring + "alerts.yaml")
	if err != nil {
		t.Fatal(err)
	}
	played, err := os.ReadFile(monitoring + "alerts_test.yaml")
	if err != nil {
		t.Fatal(err)
	}
	for _, alert := range regexp.MustCompile(`- alert: (\w+)`).FindAllStringSubmatch(string(rules), -1) {
		if !strings.Contains(string(played), `ALERTS{alertname="`+alert[1]+`",alertstate="firing",`) {
			t.Errorf("alerts_test.yaml does not show that %s rings", alert[1])
		}
	}
	cmd := exec.CommandContext(t.Context(), tool(t, "promtool"), "test", "rules", "alerts_test.yaml")
	cmd.Dir = monitoring
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}

type board struct {
	Panels []struct {
		Title   string
		Targets []struct{ Expr string }
	}
	Templating struct {
		List []struct{ Type, Query string }
	}
}

// TestBoards has a Prometheus scrape this server and asks it every query of the boards and
// of the alerts: it answers each, and those of the boards with something to draw.
func TestBoards(t *testing.T) {
	t.Parallel()
	prometheus := tool(t, "prometheus")
	s := hall(t)
	dir := t.TempDir()
	write := func(name, text string) string {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	host := strings.TrimPrefix(s.url, "http://")
	example, err := os.ReadFile(monitoring + "prometheus.yaml") // what people are to copy
	if err != nil {
		t.Fatal(err)
	}
	conf := strings.NewReplacer("scheme: https", "scheme: http", "s1.example.org:7090, s2.example.org:7090, s3.example.org:7090", `"`+host+`"`, "15s", "1s", "60s", "1s",
		"/etc/prometheus/sluice.token", write("token", s.tokens[identity.Metrics])).Replace(string(example))
	conf = regexp.MustCompile(`(?m)^.*(tls_config|rule_files|alerts\.yaml).*\n`).ReplaceAllString(conf, "")
	cmd := exec.Command(prometheus, "--config.file="+write("prometheus.yaml", conf), "--storage.tsdb.path="+filepath.Join(dir, "data"), "--web.listen-address=127.0.0.1:0", "--log.level=info")
	log, err := os.Create(filepath.Join(dir, "log"))
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	cmd.Stderr = log
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	}()
	said := func() string {
		text, err := os.ReadFile(log.Name())
		if err != nil {
			t.Fatal(err)
		}
		return string(text)
	}
	var at string
	wait.Until(t, "Prometheus listens", func() (bool, string) {
		if m := regexp.MustCompile(`Listening on" address=(127\.0\.0\.1:\d+)`).FindStringSubmatch(said()); m != nil {
			at = m[1]
		}
		return at != "", said()
	})
	ask := func(expr string) (series int, err error) {
		res, err := http.Get("http://" + at + "/api/v1/query?query=" + url.QueryEscape(expr))
		if err != nil {
			return 0, err
		}
		defer res.Body.Close()
		if res.StatusCode == http.StatusServiceUnavailable { // it listens before it is ready
			return 0, nil
		}
		var answer struct {
			Status, Error string
			Data          struct{ Result []any }
		}
		if err := json.NewDecoder(res.Body).Decode(&answer); err != nil {
			return 0, err
		}
		if answer.Status != "success" {
			return 0, fmt.Errorf("%s", answer.Error)
		}
		return len(answer.Data.Result), nil
	}
	rules, err := os.ReadFile(monitoring + "alerts.yaml")
	if err != nil {
		t.Fatal(err)
	}
	queries := map[string]string{} // to where they stand
	boards, err := filepath.Glob(monitoring + "boards/*.json")
	if err != nil || len(boards) == 0 {
		t.Fatal(boards, err)
	}
	fill := strings.NewReplacer("$__rate_interval", "30s", "$__range", "1m", "$site", ".*", "$node", ".*")
	for _, file := range boards {
		raw, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		var b board
		if err := json.Unmarshal(raw, &b); err != nil {
			t.Fatal(file, err)
		}
		for _, p := range b.Panels {
			for _, q := range p.Targets {
				queries[fill.Replace(q.Expr)] = filepath.Base(file) + ", " + p.Title
			}
		}
		for _, v := range b.Templating.List {
			if m := regexp.MustCompile(`label_values\((\w+), (\w+)\)`).FindStringSubmatch(v.Query); m != nil {
				queries[fmt.Sprintf(`count by (%s) (%s{%s!=""})`, m[2], m[1], m[2])] = filepath.Base(file) + ", choice of " + m[2]
			}
		}
	}
	for end := time.Now().Add(90 * time.Second); len(queries) > 0; time.Sleep(250 * time.Millisecond) {
		s.advance(time.Minute)
		s.observe()
		for q, where := range queries {
			n, err := ask(q)
			if err != nil {
				t.Fatalf("%s: %s: %v", where, q, err)
			}
			if n > 0 {
				delete(queries, q)
			}
		}
		if time.Now().After(end) {
			for q, where := range queries {
				t.Errorf("%s has nothing to draw: %s", where, q)
			}
			break
		}
	}
	for _, m := range regexp.MustCompile(`expr: '(.*)'`).FindAllStringSubmatch(string(rules), -1) {
		if _, err := ask(strings.ReplaceAll(m[1], "''", "'")); err != nil {
			t.Errorf("%s: %v", m[1], err)
		}
	}
}
