package shim

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/sluice-project/sluice/agent/runner/liveness"
	"github.com/sluice-project/sluice/agent/runner/sockdiag"
	"github.com/sluice-project/sluice/test/wait"
	"github.com/sluice-project/sluice/workload"
)

// watchVLLM returns the watcher of a server with vLLM's defaults.
func watchVLLM(t *testing.T, handler http.HandlerFunc) (s *server, url string) {
	model := httptest.NewServer(handler)
	t.Cleanup(model.Close)
	serve := workload.Serve{Ready: "/health", Metrics: "/metrics", Load: []string{"vllm:n"}}
	return newServer(Spec{Serve: &Serve{Serve: serve, Host: "127.0.0.1", Port: model.Listener.Addr().(*net.TCPAddr).Port}}), model.URL
}

func TestOnlyAnUnansweredClientWaits(t *testing.T) {
	t.Parallel()
	arrived := make(chan bool, 2)
	s, url := watchVLLM(t, func(_ http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/hang" {
			arrived <- true
			<-t.Context().Done()
		}
	})
	if _, err := sockdiag.Established(s.Port); err != nil {
		t.Skipf("the kernel has no sock_diag: %v", err)
	}
	go s.get("/hang", time.Hour, func(*http.Response) error { return nil })
	<-arrived
	if got := s.clients(0); got != liveness.NoClients {
		t.Errorf("the shim's own request: got %d, want no clients", got)
	}
	client := &http.Client{Transport: &http.Transport{}}
	if _, err := client.Get(url); err != nil {
		t.Fatal(err)
	}
	time.Sleep(minWait + 50*time.Millisecond)
	if got := s.clients(0); got != liveness.Connected {
		t.Errorf("an idle keep-alive connection: got %d, want connected", got)
	}
	if got := s.clients(time.Hour); got != liveness.Waiting {
		t.Errorf("a request during a silence: got %d, want waiting", got)
	}
	go client.Get(url + "/hang")
	wait.Until(t, "the second request waits", func() bool { return s.clients(0) == liveness.Waiting })
}

func TestAnswersToTheProbe(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		status int
		body   string
		want   liveness.Probe
	}{
		{200, "{}", liveness.ProbePassed}, {200, `{"error": 1}`, liveness.ProbeRefused},
		{401, "", liveness.ProbeRefused}, {503, "", liveness.ProbeWaits},
	} {
		s, _ := watchVLLM(t, func(w http.ResponseWriter, r *http.Request) {
			body, _ := io.ReadAll(r.Body)
			got := fmt.Sprintf("%s %s %s %s", r.Method, r.URL, r.Header.Get("Authorization"), body)
			if want := "POST /v1/completions Bearer k " + oneToken; got != want {
				t.Errorf("got %q, want %q", got, want)
			}
			w.WriteHeader(c.status)
			io.WriteString(w, c.body)
		})
		s.TakeKey([]string{"VLLM_API_KEY=k\n", "OTHER=x"})
		if got := s.sendProbe(engineOf(s.Serve.Serve)); got != c.want {
			t.Errorf("%d %s: got %d, want %d", c.status, c.body, got, c.want)
		}
	}
}

func TestAnotherAccountGetsNoKey(t *testing.T) {
	t.Parallel()
	s, _ := watchVLLM(t, func(_ http.ResponseWriter, r *http.Request) { t.Errorf("got a request with %v, want none", r.Header) })
	s.Token, s.owner = "k", Reach{Switch: true, UID: workload.TenantName("red").Account()}
	if s.check() {
		t.Error("got ready, want unready")
	}
}
