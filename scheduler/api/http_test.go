package api

import (
	"bufio"
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync"
	"testing"
	"testing/fstest"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/api/metrics"
	"github.com/sluice-project/sluice/scheduler/api/rest"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/listeners"
	"github.com/sluice-project/sluice/scheduler/parts/part"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

type tokens struct {
	mu   sync.Mutex
	recs map[string]identity.BearerRecord
}

func (s *tokens) Bearer(id string) (identity.BearerRecord, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	r, ok := s.recs[id]
	return r, ok
}

// site is the HTTP face over a working fleet.
type site struct {
	*fake
	t      *testing.T
	url    string
	tokens map[identity.Role]string

	options rest.Options
	handler *rest.Handler
}

// restOptions wires REST to an operator as a server does.
func restOptions(f *fake, op sluicev1.OperatorServer, store identity.TokenStore) rest.Options {
	m := newMetrics(f.core(), metrics.Config{})
	return rest.Options{Operator: op, Guard: &identity.Guard{Tokens: store}, Interceptors: Interceptors(), Core: f.core(),
		Metrics: m.Handler(), DeviceMetrics: http.HandlerFunc(m.ServeDevices)}
}

func serve(t *testing.T) *site { return serveAt(t, "") }

// serveAt serves below a path.
func serveAt(t *testing.T, path string) *site {
	f, op := working(t)
	store := &tokens{recs: map[string]identity.BearerRecord{}}
	s := &site{fake: f, t: t, tokens: map[identity.Role]string{}}
	for _, role := range identity.PeopleRoles() {
		text, rec, err := identity.NewBearer("the-"+string(role), []identity.Role{role}, 1)
		if err != nil {
			t.Fatal(err)
		}
		store.recs[rec.ID], s.tokens[role] = rec, text
	}
	dist := fstest.MapFS{"index.html": {Data: []byte(`<base href="/" /><title>Sluice</title>`)}, "assets/app.js": {Data: []byte("let x")}}
	host := func() part.Host {
		return part.Host{Free: 4 << 30, Size: 9 << 30, StoreCounted: true, StoreBytes: 7, StoreRoom: 8, EtcdBytes: 5, EtcdQuota: 6,
			Commands: state.SchemaVersion, Certificates: map[string]time.Time{"server": time.Now().Add(time.Hour)}, Backup: time.Now()}
	}
	holdings := func() []*sluicev1.Holding {
		return []*sluicev1.Holding{{Kind: "data", Bytes: 9, Nowhere: 1, LackingBytes: 7}}
	}
	m := newMetrics(f.core(), metrics.Config{Sessions: func() int { return 2 }, Host: host, Holdings: holdings})
	m.ObserveDecision("optimal", 3*time.Millisecond)
	s.options = restOptions(f, op, store)
	s.options.Dist, s.options.Path = dist, path
	s.options.Metrics, s.options.DeviceMetrics = m.Handler(), http.HandlerFunc(m.ServeDevices)
	s.options.Stopped = func() string { return s.stopped }
	h, err := rest.NewHandler(s.options)
	if err != nil {
		t.Fatal(err)
	}
	server := httptest.NewUnstartedServer(nil)
	server.Config = listeners.NewServer(h, quiet())
	server.Start()
	t.Cleanup(func() {
		server.CloseClientConnections()
		server.Close()
		if err := h.Close(); err != nil {
			t.Error(err)
		}
	})
	s.url, s.handler = server.URL, h
	return s
}

func (s *site) do(method, path string, role identity.Role, body string, headers ...string) (int, string, http.Header) {
	s.t.Helper()
	req, err := http.NewRequestWithContext(s.t.Context(), method, s.url+path, strings.NewReader(body))
	if err != nil {
		s.t.Fatal(err)
	}
	if role != "" {
		req.Header.Set("Authorization", "Bearer "+s.tokens[role])
	}
	for i := 0; i < len(headers); i += 2 {
		req.Header.Add(headers[i], headers[i+1])
	}
	res, err := http.DefaultClient.Do(req)
	if err != nil {
		s.t.Fatal(err)
	}
	defer res.Body.Close()
	data, err := io.ReadAll(res.Body)
	if err != nil {
		s.t.Fatal(err)
	}
	return res.StatusCode, string(data), res.Header
}

func TestEveryPathAnswers(t *testing.T) {
	s := serve(t)
	id := s.submit(4)
	s.work()
	for _, c := range []struct{ path, want string }{
		{"/api/v1/status", `"ai_share_ppm":500000`},
		{"/api/v1/nodes", `{"nodes":[{"id":"n01","site":"hall-1"`},
		{"/api/v1/gpus", `{"gpus":[{"id":"n01/0"`},
		{"/api/v1/gpus?node=n02", `{"gpus":[{"id":"n02/0"`},
		{"/api/v1/jobs", `{"jobs":[{"id":"1","name":"job-4"`},
		{"/api/v1/jobs?all=true", `"currency":"USD"`},
		{"/api/v1/jobs/" + id, `"phase":"active"`},
		{"/api/v1/jobs/" + id + "/logs", `{"result":{"data":"eHh4`},
		{"/api/v1/explain/gpus/n01/0", `"verdict":"`},
		{"/api/v1/explain/gpus/hall-1/n01/0", `"verdict":"`},
		{"/api/v1/explain/jobs/" + id, `"ways":["`},
		{"/api/v1/policies", `{"policies":[{"kind":"Cluster"`},
		{"/api/v1/timeline?hours=2", `"devices":[{"id":"n01/0","intervals":[`},
		{"/api/v1/money", `"points":[{"at_ms":`},
		{"/api/v1/ledger/verify", `{"ok":true,`},
		{"/metrics", `sluice_devices{use="training"} 4`},
	} {
		code, body, head := s.do("GET", c.path, identity.Operator, "")
		if code != 200 || !strings.Contains(body, c.want) {
			t.Errorf("%s: %d, want %s in %.400s", c.path, code, c.want, body)
		}
		if head.Get("X-Content-Type-Options") != "nosniff" {
			t.Errorf("%s: headers %v", c.path, head)
		}
		if strings.HasPrefix(c.path, "/api/v1/") && !strings.Contains(c.path, "logs") && !json.Valid([]byte(body)) {
			t.Errorf("%s is not JSON", c.path)
		}
		// Without a token there is nothing but the refusal.
		for _, auth := range []string{"", "Bearer ", "Bearer sluice_x_y", "Basic abc", "Bearer " + strings.Replace(s.tokens[identity.Viewer], "_", "-", 1)} {
			var h []string
			if auth != "" {
				h = []string{"Authorization", auth}
			}
			if code, body, head := s.do("GET", c.path, "", "", h...); code != 401 || !strings.HasPrefix(body, `{"error":{"kind":"denied"`) || head.Get("WWW-Authenticate") == "" {
				t.Errorf("%s with %q: %d %s", c.path, auth, code, body)
			}
		}
	}
}

func TestRolesOverREST(t *testing.T) {
	s := serve(t)
	doc := jobText("a", 1, "1")
	for _, c := range []struct {
		role         identity.Role
		method, path string
		body         string
		want         int
	}{
		{identity.Viewer, "POST", "/api/v1/jobs", doc, 403},
		{identity.Finance, "POST", "/api/v1/jobs", doc, 403},
		{identity.Submitter, "POST", "/api/v1/jobs", doc, 200},
		{identity.Viewer, "POST", "/api/v1/jobs/1/cancel", "", 403},
		{identity.Submitter, "POST", "/api/v1/jobs/1/cancel", "", 200},
		{identity.Viewer, "POST", "/api/v1/policies/plan", target("5%"), 200},
		{identity.Submitter, "POST", "/api/v1/policies", target("5%"), 403},
		{identity.Finance, "POST", "/api/v1/policies", target("5%"), 200},
		{identity.Finance, "POST", "/api/v1/policies", "kind: Tenant\nname: x", 403},
		{identity.Operator, "POST", "/api/v1/policies?delete=Target/ai-share", "", 200},
		{identity.Operator, "POST", "/api/v1/tokens", `{"kind":"node"}`, 403},
		{identity.Admin, "POST", "/api/v1/tokens", `{"kind":"node"}`, 200},
	} {
		if code, body, _ := s.do(c.method, c.path, c.role, c.body); code != c.want {
			t.Errorf("%s %s as %s: %d, want %d: %s", c.method, c.path, c.role, code, c.want, body)
		}
	}
	if j := s.View().Jobs.At(1); j.Actor != "the-submitter" || j.Phase != workload.Cancelled {
		t.Errorf("job %v", j)
	}
	if s.issued[0] != "node  [] 1h0m0s by the-admin" {
		t.Errorf("issued %v", s.issued)
	}
}

func TestDocumentsOverREST(t *testing.T) {
	s := serve(t)
	doc := jobText("quoted", 1, "1")
	quoted, _ := json.Marshal(doc)
	for _, c := range []struct{ name, body, kind string }{
		{"YAML", strings.Replace(doc, "quoted", "yaml", 1), "application/yaml"},
		{"as a form, which is what curl says", strings.Replace(doc, "quoted", "form", 1), "application/x-www-form-urlencoded"},
		{"a JSON string", string(quoted), "application/json"},
		{"a JSON document", `{"kind": "Job", "name": "json", "gang": {"gpus": 1}, "run": {"command": ["x"]}}`, "application/json"},
	} {
		code, body, _ := s.do("POST", "/api/v1/jobs?file="+url.QueryEscape("a b.yaml"), identity.Submitter, c.body, "Content-Type", c.kind)
		if code != 200 {
			t.Errorf("%s: %d %s", c.name, code, body)
		}
	}
	if n := s.View().Jobs.Len(); n != 4 || s.View().Jobs.At(3).YAML.String() != doc {
		t.Errorf("%d jobs, %q", n, s.View().Jobs.At(3).YAML)
	}
	code, body, _ := s.do("POST", "/api/v1/jobs?file=x.yaml&dry_run=true", identity.Submitter, "kind: Job\nname: A")
	if code != 400 || !strings.Contains(body, `x.yaml:2:7: name`) {
		t.Errorf("%d %s", code, body)
	}
	if code, body, _ := s.do("POST", "/api/v1/jobs", identity.Submitter, strings.Repeat("#", 3<<20)); code != 400 {
		t.Errorf("3 MiB: %d %.200s", code, body)
	}
}

func TestErrorKindsBecomeStatuses(t *testing.T) {
	s := serve(t)
	for kind, want := range map[workload.Kind]int{workload.Internal: 500, workload.Invalid: 400, workload.NotFound: 404, workload.Conflict: 409,
		workload.Unavailable: 503, workload.NotLeader: 503, workload.Denied: 403, workload.Exhausted: 429} {
		s.proposeErr = workload.Errorf(kind, "it is so").Hint("do this")
		code, body, head := s.do("POST", "/api/v1/jobs", identity.Admin, jobText("a", 1, "1"))
		word := strings.ReplaceAll(kind.String(), " ", "_")
		if want := `{"error":{"kind":"` + word + `","text":"it is so","next":"do this"}}` + "\n"; body != want || head.Get("Content-Type") != "application/json" {
			t.Errorf("%v: %s, want %s", kind, body, want)
		}
		if code != want {
			t.Errorf("%v: %d, want %d", kind, code, want)
		}
		s.proposeErr, s.logErr = nil, nil
	}
	s.submit(1)
	s.work()
	s.logErr = workload.Errorf(workload.Unavailable, "the node is silent")
	if code, body, _ := s.do("GET", "/api/v1/jobs/1/logs", identity.Operator, ""); code != 503 || !strings.Contains(body, `"text":"the node is silent"`) {
		t.Errorf("a stream that fails at once: %d %s", code, body)
	}
	for path, want := range map[string]int{"/api/v1/none": 404, "/api/v2": 404, "/api/v1/jobs/99": 404, "/api/v1/timeline?hours=99": 400} {
		if code, body, _ := s.do("GET", path, identity.Viewer, ""); code != want || !strings.HasPrefix(body, `{"error":{"kind":`) {
			t.Errorf("%s: %d %s", path, code, body)
		}
	}
	if code, body, _ := s.do("POST", "/api/v1/status", identity.Admin, "", "Content-Type", "application/x-www-form-urlencoded"); code != 405 {
		t.Errorf("a form sent to a reading path: %d %s", code, body)
	}
	if code, body, _ := s.do("DELETE", "/api/v1/jobs", identity.Admin, ""); code != 405 || !strings.HasPrefix(body, `{"error":`) {
		t.Errorf("a wrong method: %d %s", code, body)
	}
}

func TestForeignOriginsAndHeadersAreRefused(t *testing.T) {
	s := serve(t)
	before := s.bytes()
	doc := jobText("a", 1, "1")
	if code, body, _ := s.do("POST", "/api/v1/jobs", identity.Admin, doc, "Sec-Fetch-Site", "cross-site"); code != 403 || !strings.Contains(body, "cross-origin") {
		t.Errorf("cross-site: %d %s", code, body)
	}
	// A header must not become a second token, nor a caller's name.
	if code, body, _ := s.do("POST", "/api/v1/jobs", identity.Viewer, doc, "Grpc-Metadata-Authorization", "Bearer "+s.tokens[identity.Admin]); code != 403 {
		t.Errorf("a token as metadata: %d %s", code, body)
	}
	if code, body, _ := s.do("GET", "/api/v1/status", identity.Viewer, "", "Authorization", "Bearer "+s.tokens[identity.Admin]); code != 401 {
		t.Errorf("two tokens: %d %s", code, body)
	}
	if code, body, _ := s.do("POST", "/api/v1/jobs", identity.Viewer, doc, "X-HTTP-Method-Override", "GET"); code != 403 {
		t.Errorf("an override of the method: %d %s", code, body)
	}
	if code, body, head := s.do("POST", "/api/v1/jobs", identity.Admin, doc, "Content-Encoding", "gzip"); code != 415 || head.Get("Accept-Encoding") != "identity" || !strings.Contains(body, "is not supported") {
		t.Errorf("a packed body: %d %s", code, body)
	}
	if !bytes.Equal(before, s.bytes()) {
		t.Error("a refused request changed the state")
	}
}

func TestPages(t *testing.T) {
	s := serve(t)
	for path, want := range map[string]string{"/": "<title>", "/gpus/n01/0": "<title>", "/index.html": "<title>", "/assets/app.js": "let x"} {
		code, body, head := s.do("GET", path, "", "")
		if code != 200 || !strings.Contains(body, want) || head.Get("Cache-Control") != "no-cache" {
			t.Errorf("%s: %d %s %v", path, code, body, head)
		}
		csp := head.Get("Content-Security-Policy")
		if !strings.Contains(csp, "frame-ancestors 'none'") || !strings.Contains(csp, "script-src 'self';") {
			t.Errorf("%s: %s", path, csp)
		}
		if code, _, _ := s.do("GET", path, "", "", "If-None-Match", head.Get("ETag")); code != 304 {
			t.Errorf("%s again: %d", path, code)
		}
	}
	for path, want := range map[string]int{"/assets/none.js": 404} {
		if code, _, _ := s.do("GET", path, "", ""); code != want {
			t.Errorf("%s: %d", path, code)
		}
	}
	if code, _, _ := s.do("POST", "/", "", "x"); code != 405 {
		t.Errorf("POST to a page: %d", code)
	}
}

func TestHealth(t *testing.T) {
	s := serve(t)
	for _, path := range []string{"/healthz", "/readyz"} {
		if code, body, _ := s.do("GET", path, "", ""); code != 200 || body != "ok\n" {
			t.Errorf("%s: %d %s", path, code, body)
		}
	}
	s.behind = workload.Errorf(workload.Unavailable, "the leader is not heard")
	if code, body, _ := s.do("GET", "/readyz", "", ""); code != 503 || !strings.Contains(body, "behind") {
		t.Errorf("a server that lags behind: %d %s", code, body)
	}
	s.stopped = "its disk failed"
	if code, body, _ := s.do("GET", "/healthz", "", ""); code != 503 || !strings.Contains(body, "its disk failed") {
		t.Errorf("a server that has left the group: %d %s", code, body)
	}
	s.leader, s.stopped = "", ""
	if code, body, _ := s.do("GET", "/readyz", "", ""); code != 503 || body != "no leader\n" {
		t.Errorf("without a leader: %d %s", code, body)
	}
	if code, _, _ := s.do("GET", "/healthz", "", ""); code != 200 {
		t.Errorf("it lives without a leader: %d", code)
	}
}

func TestMetrics(t *testing.T) {
	s := serve(t)
	s.feedFaults = []*sluicev1.FeedFault{{Feed: "kas", Text: "refused", AgeMs: 90_000}, {Feed: "rvn", Text: "refused", Covered: true}}
	_, body, _ := s.do("GET", "/metrics", identity.Viewer, "")
	for _, line := range []string{`sluice_devices{use="mining"} 8`, `sluice_devices{use="unknown"} 0`, `sluice_money_rate{currency="USD",kind="net"} 0.35267`,
		`sluice_power_watts{site="hall-1"} 2328`, `sluice_power_estimated_watts{site="hall-1"}`, `sluice_raft_term 3`, `sluice_raft_leader 1`, `sluice_policy_revision 101`, `sluice_policy_store_ok 1`,
		`sluice_feed_failing{feed="kas"} 1`, `sluice_feed_failing_seconds{feed="kas"} 90`, `sluice_agent_sessions 2`, `sluice_decision_seconds_count{stage="optimal"} 1`, `sluice_plan_gap_ppm `,
		`sluice_energy_price{currency="USD",site="hall-1"} 0.1`, `sluice_devices_defying{cause="sleep-refused"} 0`, `sluice_power_defied_watts{site="hall-1"} 0`,
		`sluice_power_ordered_watts{site="hall-1"} 2328`, `go_goroutines `, `sluice_nodes{state="heard"} 2`, `sluice_tenant_queued_jobs{tenant="research"} 0`,
		`sluice_power_cap_watts{hall="",rack="",site="hall-1"} 3000`, `sluice_power_drawn_watts{hall="",rack="",site="hall-1"} 2328`, `sluice_orders_in_force{order="freeze"} 0`,
		`sluice_incidents{kind="foreign",severity="info"} 0`,
		`sluice_data_store_bytes 7`, `sluice_data_store_room_bytes 8`, `sluice_data_store_failing 0`, `sluice_data_store_damaged_versions 0`,
		`sluice_etcd_size_bytes 5`,
		`sluice_incidents{kind="foreign",severity="warning"} 0`,
		`sluice_incidents{kind="over-cap",severity="critical"} 0`,
		fmt.Sprintf(`sluice_build_info{commands="%d"`, state.SchemaVersion), `sluice_disk_free_bytes 4.294967296e+09`, `sluice_raft_members{state="leader"} 1`} {
		if !strings.Contains(body, line) {
			t.Errorf("no %s in\n%s", line, body)
		}
	}
	if strings.Contains(body, `sluice_feed_failing{feed="rvn"}`) {
		t.Error("got a failing feed rvn, want none while another source stands in")
	}
	// 8 devices for two hours and a quarter.
	hall := hall(t)
	if _, body, _ := hall.do("GET", "/metrics", identity.Viewer, ""); !strings.Contains(body, `sluice_device_seconds_total{site="hall-1",use="mining"} 64800`) ||
		!strings.Contains(body, `sluice_energy_joules_total{site="hall-1",use="mining"} 1.88568e+07`) {
		t.Errorf("time and energy do not add up:\n%s", body[strings.Index(body, "# HELP sluice_decision"):])
	}
	s.leader = "s2"
	if _, body, _ = s.do("GET", "/metrics", identity.Viewer, ""); strings.Contains(body, "sluice_devices{") || !strings.Contains(body, "sluice_raft_leader 0") {
		t.Errorf("a follower tells of the fleet again, so that sums are wrong:\n%s", body)
	}
	if code, body, _ := s.do("GET", "/metrics/devices", identity.Viewer, ""); code != 200 || body != "" {
		t.Errorf("devices from a follower: %d %s", code, body)
	}
}

// Boards for NVIDIA's exporter ask for its names and labels.
func TestDeviceMetrics(t *testing.T) {
	s := hall(t)
	_, body, _ := s.do("GET", "/metrics/devices", identity.Metrics, "")
	for _, line := range []string{
		`DCGM_FI_DEV_GPU_TEMP{gpu="1",UUID="sim-n01/1",device="nvidia1",modelName="RTX 3080",hostname="n01",instance="n01"} 61`,
		`DCGM_FI_DEV_GPU_UTIL{gpu="1",UUID="sim-n01/1",device="nvidia1",modelName="RTX 3080",hostname="n01",instance="n01"} 99`,
		`DCGM_FI_DEV_FB_USED{gpu="1",UUID="sim-n01/1",device="nvidia1",modelName="RTX 3080",hostname="n01",instance="n01"} 5120`,
		`sluice_device_use{device="n01/1",node="n01",use="mining",coin="KAS"} 1`, `sluice_device_hashrate{device="n01/1",node="n01"} 6.12e+08`,
		`sluice_device_shares_rejected_total{device="n01/1",node="n01"} 2`, `sluice_node_up{node="n01",site="hall-1",version="test"} 1`} {
		if !strings.Contains(body, line+"\n") {
			t.Errorf("no %s in\n%.3000s", line, body)
		}
	}
}

// TestEvents reads events as a page does: the present at once, then a change.
func TestEvents(t *testing.T) {
	s := serve(t)
	read := func(headers ...string) (func() string, func()) {
		req, err := http.NewRequestWithContext(t.Context(), "GET", s.url+"/api/v1/events", nil)
		if err != nil {
			t.Fatal(err)
		}
		req.Header.Set("Authorization", "Bearer "+s.tokens[identity.Viewer])
		for i := 0; i < len(headers); i += 2 {
			req.Header.Set(headers[i], headers[i+1])
		}
		res, err := http.DefaultClient.Do(req)
		if err != nil {
			t.Fatal(err)
		}
		if res.StatusCode != 200 || res.Header.Get("Content-Type") != "text/event-stream" {
			t.Fatalf("%d %v", res.StatusCode, res.Header)
		}
		lines := bufio.NewScanner(res.Body)
		return func() string {
			var event []string
			for lines.Scan() {
				switch line := lines.Text(); {
				case line == "" && len(event) > 0:
					return strings.Join(event, "|")
				case strings.HasPrefix(line, "id:") || strings.HasPrefix(line, "data:"):
					event = append(event, line)
				}
			}
			t.Fatal("the stream ended: ", lines.Err())
			return ""
		}, func() { res.Body.Close() }
	}
	next, stop := read()
	defer stop()
	first := next()
	if want := `|data: {"log_index":`; !strings.HasPrefix(first, "id: ") || !strings.Contains(first, want) || !strings.Contains(first, `"plan":`) || !strings.Contains(first, `"market_ms":`) {
		t.Errorf("first event %s", first)
	}
	s.submit(1)
	if second := next(); second == first {
		t.Errorf("no change in %s", second)
	}
	again, stopAgain := read("Last-Event-ID", "1")
	defer stopAgain()
	if got := again(); got == first {
		t.Errorf("a reader who comes back gets the past: %s", got)
	}
}

// TestWatchPace bounds a stream to four messages a second, however much
// changes, and loses none of what was last.
func TestWatchPace(t *testing.T) {
	s := serve(t)
	req, _ := http.NewRequestWithContext(t.Context(), "GET", s.url+"/api/v1/watch", nil)
	req.Header.Set("Authorization", "Bearer "+s.tokens[identity.Viewer])
	res, err := http.DefaultClient.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer res.Body.Close()
	lines := bufio.NewScanner(res.Body)
	lines.Scan()
	began := time.Now()
	for range 50 {
		s.observe()
	}
	last := s.View().Index
	n := 0
	for lines.Scan() {
		n++
		var m struct {
			Result struct {
				LogIndex uint64 `json:"log_index"`
			}
		}
		if err := json.Unmarshal(lines.Bytes(), &m); err != nil {
			t.Fatal(err, lines.Text())
		}
		if m.Result.LogIndex == last {
			break
		}
	}
	if took := time.Since(began); n > int(took/watchPause)+1 {
		t.Errorf("%d messages in %v", n, took)
	}
}

// It is asked with a token, like everything else.
func TestAllocationOverHTTP(t *testing.T) {
	s := serve(t)
	if code, _, _ := s.do("GET", "/allocation?window=7d", "", ""); code != 401 {
		t.Errorf("%d without a token", code)
	}
	if code, body, _ := s.do("GET", "/allocation?window=soon", "viewer", ""); code != 400 || !strings.Contains(body, "lastweek") {
		t.Errorf("%d: %s", code, body)
	}
}

func TestAProbeMayAcceptAServerWithoutAPolicy(t *testing.T) {
	s := serve(t)
	s.state.Revision = 0
	s.must(state.Command{Noted: &state.DeedNoted{}})
	for path, want := range map[string]int{"/readyz": http.StatusServiceUnavailable, "/readyz?exclude=policy": http.StatusOK} {
		got, _, _ := s.do("GET", path, "", "")
		expect.Equal(t, path, got, want)
	}
}
