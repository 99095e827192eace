package e2e

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/sluice-project/sluice/test/testenv"
)

// demo is one running `sluice dev` as a newcomer starts it, with the command
// line that its ready file describes.
type demo struct {
	*home
	cli
	p     *process
	ready readyFile
	took  time.Duration
}

type readyFile struct {
	HTTP    string            `json:"http"`
	Env     map[string]string `json:"env"`
	Pid     int               `json:"pid"`
	Seconds float64           `json:"seconds"`
	DataDir string            `json:"data_dir"`
}

func startDemo(t testing.TB, args ...string) *demo {
	t.Helper()
	return startDemoIn(t, newHome(t), args...)
}

// startDemoAt starts a demo whose market begins at ten o'clock of a fixed day, for tests that
// depend on the calendar. The day must lie ahead: a kept market clock never falls behind today.
func startDemoAt(t testing.TB, month time.Month, day int, args ...string) *demo {
	t.Helper()
	h := newHome(t)
	h.write("kept/market-clock", fmt.Sprintln(time.Date(2100, month, day, 10, 0, 0, 0, time.UTC).UnixMilli()))
	return startDemoIn(t, h, append(args, "--data-dir", h.path("kept"))...)
}

// steady fixes the price of power, in USD/kWh. The demo's own price reaches its evening peak
// after 75 s, and the miners of a slow test would park.
func (d *demo) steady(price string) {
	d.h.t.Helper()
	d.apply(d.write("steady.yaml", tariff(price)))
}

// startDemoIn starts the plain cluster, in which only the test makes things happen. Any --speed
// chooses that cluster over the story, and a later one in args wins.
func startDemoIn(t testing.TB, h *home, args ...string) *demo {
	t.Helper()
	return startDev(t, h, append([]string{"--speed", "240"}, args...)...)
}

// startDev starts `sluice dev` on free ports, with no other flags than args.
func startDev(t testing.TB, h *home, args ...string) *demo {
	t.Helper()
	d := &demo{home: h}
	file := h.path("ready.json")
	began := time.Now()
	d.p = h.start("dev", nil, append([]string{"dev", "--http", "127.0.0.1:0", "--grpc", "127.0.0.1:0", "--ready-file", file}, args...)...)
	var data []byte
	poll(t, 2*time.Minute, "the demo is ready", func() (bool, string) {
		var err error
		data, err = os.ReadFile(file)
		select {
		case <-d.p.done:
			t.Fatalf("sluice dev ended: %s", d.p.log())
		default:
		}
		return err == nil, d.p.log()
	})
	d.took = time.Since(began)
	strict := json.NewDecoder(bytes.NewReader(data))
	strict.DisallowUnknownFields()
	if err := strict.Decode(&d.ready); err != nil {
		t.Fatalf("%v in %s", err, data)
	}
	d.cli = cli{h: h}
	for k, v := range d.ready.Env {
		d.env = append(d.env, k+"="+v)
	}
	return d
}

// stop is Ctrl-C; it returns how long the end took.
func (d *demo) stop(t testing.TB) time.Duration {
	t.Helper()
	began := time.Now()
	d.p.signal(t, syscall.SIGINT)
	if code := d.p.exit(t, 20*time.Second); code != 0 && code != 130 {
		t.Errorf("exit code %d after Ctrl-C\n%s", code, d.p.log())
	}
	return time.Since(began)
}

// rest asks the REST interface; token "" shows none.
func (d *demo) rest(t testing.TB, method, path, token, body string) (int, http.Header, []byte) {
	t.Helper()
	req, err := http.NewRequest(method, d.ready.HTTP+path, strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	if token != "" {
		req.Header.Set("Authorization", "Bearer "+token)
	}
	if body != "" {
		req.Header.Set("Content-Type", "application/yaml")
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	data, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	return resp.StatusCode, resp.Header, data
}

func (d *demo) get(t testing.TB, path string, v any) {
	t.Helper()
	code, _, data := d.rest(t, "GET", path, d.ready.Env["SLUICE_TOKEN"], "")
	if code != http.StatusOK {
		t.Fatalf("GET %s: %d %s", path, code, data)
	}
	if err := json.Unmarshal(data, v); err != nil {
		t.Fatalf("GET %s: %v", path, err)
	}
}

// The answers a script reads; names are fixed.
type money struct{ Revenue, Energy, Net int64 }

// near allows what two rounds may differ by that both were decided within the
// proven gap.
func (m money) near(n money) bool {
	d := m.Net - n.Net
	return max(d, -d) <= max(m.Net, n.Net)/100
}

type status struct {
	Servers []struct {
		ID, Address, State string
		Voter              bool
	}
	Leader         string
	Term           int64
	LogIndex       int64 `json:"log_index"`
	ConfigRevision int64 `json:"config_revision"`
	Nodes          int64
	Devices        struct{ Total, Mining, Training, Parked, Other, Trainable int64 }
	AISharePPM     int64                    `json:"ai_share_ppm"`
	PowerW         struct{ Now, Cap int64 } `json:"power_w"`
	MoneyPerHour   money                    `json:"money_per_hour"`
	Plan           struct {
		GapPPM       int64 `json:"gap_ppm"`
		Stage        string
		Milliseconds int64
		ID           int64
	}
	Quotes []struct {
		Feed, Unit   string
		Value, Scale int64
		AtMs         int64 `json:"at_ms"`
		Stale        bool
	}
	AllMining money `json:"all_mining"`
	AllParked money `json:"all_parked"`
	Targets   []struct {
		Name, Code string
		ActualPPM  int64 `json:"actual_ppm"`
		MinPPM     int64 `json:"min_ppm"`
	}
	Sites []struct {
		Name   string
		Energy int64 `json:"energy_micro_per_kwh"`
	}
	MarketMs int64 `json:"market_ms"`
	Sim      bool
}

type gpu struct {
	ID, Node, Model, Use, Job, Coin, Reason string
	Watts                                   int64
	Sim                                     bool
	Hall, Option                            string
	Epoch                                   int64
	Money                                   money `json:"money_per_hour"`
	Accepted                                int64 `json:"shares_accepted"`
	Rejected                                int64 `json:"shares_rejected"`
	Pid                                     int
}

// status, gpus and job ask over REST: a look by the command line costs twenty times as much.
// disagreements holds the two against each other.
func (d *demo) status() (s status) {
	d.h.t.Helper()
	d.get(d.h.t, "/api/v1/status", &s)
	return s
}

func (d *demo) gpus() []gpu {
	d.h.t.Helper()
	var list struct{ GPUs []gpu }
	d.get(d.h.t, "/api/v1/gpus", &list)
	return list.GPUs
}

func uses(list []gpu) map[string]int64 {
	n := map[string]int64{}
	for _, g := range list {
		n[g.Use]++
	}
	return n
}

// settled waits until no device is on its way and at least the given number
// trains and mines.
func (d *demo) settled(t testing.TB, training, mining int64) status {
	t.Helper()
	var s status
	poll(t, 30*time.Second, fmt.Sprintf("%d train and %d mine", training, mining), func() (bool, string) {
		s = d.status()
		return s.Devices.Training >= training && s.Devices.Mining >= mining && s.Devices.Other == 0, fmt.Sprintf("%+v", s.Devices)
	})
	return s
}

// A newcomer's first minute: ready at once, and gone without a trace.
func TestDemoIsReadyAtOnceAndLeavesNothing(t *testing.T) {
	var ready, ended []time.Duration
	for range testenv.Size(1, 3) {
		d := startDemo(t)
		ready = append(ready, d.took)
		if d.ready.Pid != d.p.pid || d.ready.Seconds <= 0 || d.ready.Seconds > d.took.Seconds() || !strings.HasPrefix(d.ready.HTTP, "http://127.0.0.1:") {
			t.Errorf("ready file %+v; pid is %d, took %s", d.ready, d.p.pid, d.took)
		}
		for _, k := range []string{"SLUICE_ADDR", "SLUICE_TOKEN", "SLUICE_CACERT"} {
			if d.ready.Env[k] == "" {
				t.Errorf("the ready file does not set %s", k)
			}
		}
		if s := d.status(); s.Plan.ID == 0 || s.Devices.Total != 20 {
			t.Errorf("ready without a plan: %+v", s)
		}
		logged := func(line string) bool { // but for a port that another test was quicker to take
			return strings.Contains(line, "level=") && !strings.Contains(line, "address already in use")
		}
		if log := d.p.log(); !strings.Contains(log, d.ready.HTTP+"/#token="+d.ready.Env["SLUICE_TOKEN"]) || slices.ContainsFunc(strings.Split(log, "\n"), logged) {
			t.Errorf("the banner names no page, or something is logged:\n%s", log)
		}
		poll(t, 10*time.Second, "a workload runs, so that something could be left", func() (bool, string) { return len(d.left()) >= 2, "" })
		ended = append(ended, d.stop(t))
		d.noneLeft()
		if _, err := os.Stat(d.path("ready.json")); err == nil {
			t.Error("the ready file is left")
		}
		if left := files(t, d.path("tmp")); len(left) > 0 {
			t.Errorf("left in the temporary directory: %v", left)
		}
		for _, addr := range []string{strings.TrimPrefix(d.ready.HTTP, "http://"), d.ready.Env["SLUICE_ADDR"]} {
			if listening(addr) {
				t.Errorf("%s still answers", addr)
			}
		}
	}
	figure(t, "dev ready after start: %s", spreadOf(ready))
	figure(t, "dev gone after Ctrl-C: %s", spreadOf(ended))
	// Promised are 2 s on a machine that has little else to do.
	if s := spreadOf(ready); s.p50 > 15*patience*time.Second {
		t.Errorf("ready %s", s)
	}
	if s := spreadOf(ended); s.p50 > 15*patience*time.Second {
		t.Errorf("gone %s", s)
	}
}

// One demo serves the errands that need no cluster of their own.
func TestDemo(t *testing.T) {
	t.Parallel()
	d := startDemo(t)
	d.steady("0.03")
	d.step(t, "TellsOneStory", d.tellsOneStory)
	d.step(t, "RunsTheExampleJob", d.runsTheExampleJob)
	d.step(t, "GuideToATarget", d.guideToATarget) // last: it changes the tariff
	d.stop(t)
	d.noneLeft()
}

// What a script reads agrees with itself, on the command line and over REST.
func (d *demo) tellsOneStory(t *testing.T) {
	d.settled(t, 3, 17)
	checkFields(t, d)
	poll(t, 30*time.Second, "all answers agree", func() (bool, string) {
		wrong := disagreements(t, d)
		return len(wrong) == 0, strings.Join(wrong, "\n")
	})
	for path, key := range map[string]string{"jobs": "jobs", "nodes": "nodes", "gpus": "gpus", "policies": "policies"} {
		var m map[string]any
		d.get(t, "/api/v1/"+path, &m)
		if list, ok := m[key].([]any); !ok || len(list) < 3 {
			t.Errorf("GET /api/v1/%s has no list %q", path, key)
		}
		for _, token := range []string{"", "sluice_wrong"} {
			if code, _, _ := d.rest(t, "GET", "/api/v1/"+path, token, ""); code != http.StatusUnauthorized {
				t.Errorf("GET /api/v1/%s with token %q: %d", path, token, code)
			}
		}
	}
	if code, _, _ := d.rest(t, "GET", "/healthz", "", ""); code != http.StatusOK {
		t.Errorf("health without a token: %d", code)
	}
	checkShares(t, d)
}

// disagreements asks for the same by several ways and returns what does not fit
// together. Figures are of one instant: the demo never stands still, and what changed
// between two answers is gone at the next look.
func disagreements(t *testing.T, d *demo) (wrong []string) {
	t.Helper()
	complain := func(format string, args ...any) { wrong = append(wrong, fmt.Sprintf(format, args...)) }
	var list []gpu
	var s status
	d.json(&list, "gpu", "list")
	d.json(&s, "status")
	over := d.status()
	if n, m := uses(list), uses(d.gpus()); !maps.Equal(n, m) {
		complain("the list counts %v, REST says %v", n, m)
	}
	if over.Devices != s.Devices || over.Leader != s.Leader {
		complain("the status is %+v, REST says %+v", s, over)
	}
	n := uses(list)
	if int64(len(list)) != s.Devices.Total || n["mining"] != s.Devices.Mining || n["training"] != s.Devices.Training || n["parked"] != s.Devices.Parked ||
		s.Devices.Mining+s.Devices.Training+s.Devices.Parked+s.Devices.Other != s.Devices.Total {
		complain("status counts %+v, the list %v", s.Devices, n)
	}
	var sum money
	watts := int64(0)
	for _, g := range list {
		if g.Money.Net != g.Money.Revenue-g.Money.Energy {
			complain("%s: %+v does not add up", g.ID, g.Money)
		}
		sum.Revenue, sum.Energy, sum.Net = sum.Revenue+g.Money.Revenue, sum.Energy+g.Money.Energy, sum.Net+g.Money.Net
		watts += g.Watts
		if !g.Sim || g.Model == "" || g.Reason == "" || (g.Use == "mining") != (g.Coin != "") || (g.Use == "training") != (g.Job != "") {
			complain("device %+v", g)
		}
	}
	if sum != s.MoneyPerHour {
		complain("the devices earn %+v, the status says %+v", sum, s.MoneyPerHour)
	}
	// Samples come every 2 s: the first after a change of use may be of before.
	if s.PowerW.Cap != 24_000 || s.PowerW.Now > s.PowerW.Cap || max(watts-s.PowerW.Now, s.PowerW.Now-watts) > 200 {
		complain("the devices draw %d W, the status says %+v", watts, s.PowerW)
	}
	if s.AISharePPM != s.Devices.Training*1_000_000/16 || s.Devices.Trainable != 16 || s.Leader != "dev" || len(s.Servers) != 1 || !s.Sim || s.Nodes != 5 {
		complain("status %+v", s)
	}
	for _, m := range []money{s.AllMining, s.AllParked} {
		if m.Net != m.Revenue-m.Energy || m.Net >= s.MoneyPerHour.Net {
			complain("counterfactual %+v beside %+v", m, s.MoneyPerHour)
		}
	}
	return wrong
}

// checkFields holds the names that scripts rely on, whatever the types above
// would forgive.
func checkFields(t *testing.T, d *demo) {
	t.Helper()
	var s map[string]any
	d.json(&s, "status")
	for path, keys := range map[string][]string{
		"":               {"servers", "leader", "term", "log_index", "config_revision", "nodes", "devices", "ai_share_ppm", "power_w", "money_per_hour", "plan"},
		"devices":        {"total", "mining", "training", "parked", "other"},
		"power_w":        {"now", "cap"},
		"money_per_hour": {"revenue", "energy", "net"},
		"plan":           {"gap_ppm", "stage", "milliseconds"},
	} {
		m := s
		if path != "" {
			m, _ = s[path].(map[string]any)
		}
		for _, k := range keys {
			if _, ok := m[k]; !ok {
				t.Errorf("status has no %s.%s", path, k)
			}
		}
	}
	var list []map[string]any
	d.json(&list, "gpu", "list")
	for _, k := range []string{"id", "node", "model", "use", "job", "coin", "reason", "watts", "sim"} {
		if _, ok := list[0][k]; !ok {
			t.Errorf("a device has no %s", k)
		}
	}
}

// checkShares: mining is a process that the pool accepts shares of.
func checkShares(t *testing.T, d *demo) {
	t.Helper()
	began := time.Now()
	poll(t, 3*time.Minute, "every miner has an accepted share", func() (bool, string) {
		waiting, mine := []string{}, 0
		for _, g := range d.gpus() {
			if g.Use == "mining" {
				mine++
				if g.Accepted <= 0 {
					waiting = append(waiting, g.ID)
				}
			}
		}
		return mine >= 10 && len(waiting) <= 2, fmt.Sprint(mine, " mine, without a share: ", waiting) // the last of many chances may take long
	})
	figure(t, "accepted shares on all but two of 17 miners %.0f s after the demo was ready", time.Since(began).Seconds())
	// A miner may start again between two looks.
	poll(t, 30*time.Second, "every miner is a process of its own", func() (bool, string) {
		list, running := d.gpus(), map[int]bool{}
		for _, p := range d.left() {
			running[p.pid] = true
		}
		mine, of := 0, map[int]string{}
		for _, g := range list {
			if g.Use != "mining" {
				continue
			}
			if mine++; !running[g.Pid] || of[g.Pid] != "" {
				return false, fmt.Sprintf("%s mines in process %d, which is none of its own (also of %q)", g.ID, g.Pid, of[g.Pid])
			}
			of[g.Pid] = g.ID
		}
		return mine >= 10, fmt.Sprint(mine, " mine")
	})
}

func TestDemoSaysWhichPortIsTaken(t *testing.T) {
	t.Parallel()
	h := newHome(t)
	first := startDemoIn(t, h, "--nodes", "1", "--no-jobs", "--speed", "1") // no price changes, so that its processes stay the same
	first.settled(t, 0, 4)
	lies := files(t, h.path("tmp"))
	for _, c := range []struct{ flag, addr, other string }{
		{"--http", strings.TrimPrefix(first.ready.HTTP, "http://"), "--grpc"}, {"--grpc", first.ready.Env["SLUICE_ADDR"], "--http"}} {
		before := len(h.left())
		a := first.run("", "dev", "--nodes", "1", "--no-jobs", c.flag, c.addr, c.other, "127.0.0.1:0", "--ready-file", h.path("second.json"))
		if a.code == 0 || !strings.Contains(a.err, c.addr) || !strings.Contains(a.err, c.flag) || strings.Count(a.err, "error:") != 1 {
			t.Errorf("%s taken: exit code %d\n%s", c.flag, a.code, a.err)
		}
		if now := len(h.left()); now != before {
			t.Errorf("%d processes, %d before", now, before)
		}
	}
	if left := files(t, h.path("tmp")); !slices.Equal(left, lies) {
		t.Errorf("the refused demos left something: %v, %v before", left, lies)
	}
	first.stop(t)
	h.noneLeft()
}

func TestDemoKeepsItsDataDirectory(t *testing.T) {
	t.Parallel() // it mostly waits
	h := newHome(t)
	dir := h.path("kept")
	d := startDemoIn(t, h, "--data-dir", dir)
	d.settled(t, 3, 10)
	h.write("tariff.yaml", "kind: Tariff\nname: demo-hourly\ncurrency: USD\nbands: [{price: 0.61 USD/kWh}]\n")
	d.must("", "policy", "apply", "-f", "tariff.yaml", "--yes")
	id := d.must(oneGPU("kept", "0.31", 100_000), "job", "submit", "-")
	d.settled(t, 2, 0)
	before := d.status()
	d.stop(t)
	h.noneLeft()
	if slices.Contains(files(t, h.dir), "ready.json") || len(files(t, dir)) == 0 {
		t.Errorf("left: %v, kept: %v", files(t, h.dir), files(t, dir))
	}
	d = startDemoIn(t, h, "--data-dir", dir)
	after := d.status()
	if after.LogIndex < before.LogIndex || after.MarketMs < before.MarketMs || after.Sites[0].Energy != 610_000 {
		t.Errorf("before %+v\nafter %+v", before, after)
	}
	poll(t, 30*time.Second, "the kept job runs again", func() (bool, string) {
		j := d.job(id)
		return j.Phase == "active" && j.Attempts[len(j.Attempts)-1].Phase == "running", fmt.Sprintf("%+v", j)
	})
	if v := d.must("", "ledger", "verify"); !strings.Contains(v, "agrees with the history") {
		t.Errorf("ledger verify: %s", v)
	}
	d.stop(t)
	h.noneLeft()
}

func TestDemoWithoutSimulatedDevices(t *testing.T) {
	t.Parallel() // it mostly waits
	d := startDemo(t, "--no-sim")
	for _, g := range d.gpus() {
		if g.Sim || !strings.HasPrefix(g.ID, "local/") {
			t.Errorf("device %+v", g)
		}
	}
	if s := d.status(); s.Devices.Total != int64(len(d.gpus())) || s.Sim || s.Leader == "" {
		t.Errorf("status %+v", s)
	}
	if a := d.run(oneGPU("nowhere", "0.3", 1), "job", "submit", "-"); len(d.gpus()) == 0 && a.code != 7 {
		t.Errorf("a job on no devices: exit code %d %s", a.code, a.err)
	}
	d.stop(t)
	d.noneLeft()
}
