//go:build linux

package shim

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptrace"
	"strconv"
	"strings"
	"time"
	"unicode"

	"golang.org/x/sys/unix"

	"github.com/sluice-project/sluice/agent/runner/liveness"
	"github.com/sluice-project/sluice/workload"
)

// TakeKey looks for the replica's key among variables.
func (s *Serve) TakeKey(env []string) {
	key := engineOf(s.Serve).key
	for _, variable := range env {
		if value, ok := strings.CutPrefix(variable, key+"="); ok {
			s.Token = strings.TrimSpace(value)
		}
	}
	if key == engines["llamacpp"].key { // It holds a list.
		s.Token, _, _ = strings.Cut(s.Token, ",")
	}
}

// get requests a path, and passes an answer with status 200 to read. Its errors hold no text of the server's.
func (s *server) get(path string, timeout time.Duration, read func(*http.Response) error) error {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	return s.request(ctx, path, "", func(r *http.Response) error {
		switch r.StatusCode {
		case http.StatusOK:
			return read(r)
		case http.StatusUnauthorized:
			return fmt.Errorf("%s answers %d: name the variable with the replica's key in serve.key", path, r.StatusCode)
		}
		return fmt.Errorf("%s answers %d", path, r.StatusCode)
	})
}

// request sends a GET, or posts a body of JSON, and passes any answer to read.
func (s *server) request(ctx context.Context, path, body string, read func(*http.Response) error) error {
	var port int
	defer func() { s.ownPorts.Delete(port) }()
	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{GotConn: func(c httptrace.GotConnInfo) {
		port = c.Conn.LocalAddr().(*net.TCPAddr).Port
		s.ownPorts.Store(port, true)
	}})
	address := net.JoinHostPort(s.Host, strconv.Itoa(s.Port))
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+address+path, strings.NewReader(body))
	if err != nil {
		return err
	}
	if body != "" {
		request.Method = http.MethodPost
		request.Header.Set("Content-Type", "application/json")
	}
	if err := s.authorize(request); err != nil {
		return err
	}
	response, err := s.client.Do(request)
	if errors.Is(err, unix.ECONNREFUSED) {
		return fmt.Errorf("%w on %s", errNotListening, address)
	}
	if err != nil {
		return fmt.Errorf("%s %w on %s", path, errNoAnswer, address)
	}
	defer response.Body.Close()
	return read(response)
}

// authorize adds the replica's key, once its own account listens. Until then another tenant could take the port.
func (s *server) authorize(request *http.Request) error {
	if s.Token == "" {
		return nil
	}
	if strings.ContainsFunc(s.Token, unicode.IsControl) {
		return errors.New("the value of serve.key must be one line")
	}
	if !s.snapshot().Ready {
		table := socketTable()
		if len(listenerOwners(table, s.Port)) == 0 {
			return fmt.Errorf("%w on %s", errNotListening, request.Host)
		}
		if err := checkListener(table, s.Port, s.owner); err != nil {
			return err
		}
	}
	request.Header.Set("Authorization", "Bearer "+s.Token)
	return nil
}

// probe sends a small real request if the monitor wants one, and returns its state. It may outlast many checks.
func (s *server) probe(ready liveness.Answer) liveness.Probe {
	if s.probing == nil {
		e := engineOf(s.Serve.Serve)
		s.mu.Lock()
		wanted := s.monitor.WantsProbe()
		s.mu.Unlock()
		if !wanted || ready != liveness.OK || e.probe == workload.NoProbe || e.liveMetrics && s.pending == nil {
			return liveness.NotProbed
		}
		probing := make(chan liveness.Probe, 1)
		s.probing = probing
		go func() { probing <- s.sendProbe(e) }()
	}
	select {
	case outcome := <-s.probing:
		s.probing = nil
		return outcome
	case <-time.After(metricsWait):
		return liveness.ProbeWaits
	}
}

func (s *server) sendProbe(e engine) liveness.Probe {
	ctx, cancel := context.WithTimeout(context.Background(), s.metricsTimeout())
	defer cancel()
	outcome := liveness.ProbeRefused
	err := s.request(ctx, e.probe, e.probeBody, func(r *http.Response) error {
		text, err := io.ReadAll(io.LimitReader(r.Body, 64<<10))
		switch {
		case r.StatusCode == http.StatusServiceUnavailable: // The server has given up on its engine.
			outcome = liveness.ProbeWaits
		case r.StatusCode == http.StatusOK && err == nil && !bytes.Contains(text, []byte(`"error"`)): // A refusal may come with status 200.
			outcome = liveness.ProbePassed
		}
		return err
	})
	if err != nil && ctx.Err() != nil {
		return liveness.ProbeWaits
	}
	return outcome
}
