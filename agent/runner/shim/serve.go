//go:build linux

package shim

import (
	"errors"
	"fmt"
	"net"
	"net/http"
	"strconv"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"github.com/sluice-project/sluice/workload"
)

// Serve says where a serving replica listens, and how the shim asks it for its state. The shim asks,
// not the agent, so that a replica also drains when its lease ends while no agent runs.
type Serve struct {
	workload.Serve
	Host string `json:"host"`
	Port int    `json:"port"`
}

const (
	checkStarting = 250 * time.Millisecond // The shim asks this often until the replica is ready,
	checkReady    = time.Second            // and this often afterwards.
	checkTimeout  = 5 * time.Second
	// unreadyAfter is the number of failed checks in a row that take a replica off the list.
	unreadyAfter = 3

	// hungGrace is the longest grace of a replica that answers no check. It has no request left to finish, and its
	// successor may wait for its GPUs.
	hungGrace = 5 * time.Second

	checkDraining = 100 * time.Millisecond
	// quietFor is how long the load must stay at 0 before the signal. A server stops counting a request
	// shortly before it has sent the last of the answer.
	quietFor = 500 * time.Millisecond
)

// server watches the HTTP server of a replica.
type server struct {
	Serve
	owner  Reach
	client *http.Client

	mu       sync.Mutex
	status   workload.ReplicaStatus
	failures int
	listed   bool // It has been ready, so a proxy may know it.
	closed   bool // A stop has begun.
	mute     bool // The newest check got no answer at all.
}

// newServer returns nil for a workload that does not serve.
func newServer(spec Spec) *server {
	if spec.Serve == nil {
		return nil
	}
	client := &http.Client{
		Timeout:   checkTimeout,
		Transport: &http.Transport{DisableKeepAlives: true, DisableCompression: true, MaxResponseHeaderBytes: 64 << 10},
		// A tenant's server must not send the shim anywhere else.
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	return &server{Serve: *spec.Serve, owner: spec.Reach, client: client, status: workload.ReplicaStatus{Port: spec.Serve.Port, Load: -1}}
}

// snapshot returns the replica's readiness and load.
func (s *server) snapshot() *workload.ReplicaStatus {
	s.mu.Lock()
	defer s.mu.Unlock()
	status := s.status
	return &status
}

// watch checks the replica until a stop begins. The shim ends with its workload, so nothing else ends the loop.
func (s *server) watch(stopped <-chan struct{}) {
	for {
		pause := checkStarting
		if s.check() {
			pause = checkReady
		}
		select {
		case <-stopped:
			return
		case <-time.After(pause):
		}
	}
}

// check asks once for readiness and load, and reports whether the replica is ready.
func (s *server) check() bool {
	err := s.get(s.Ready, func(*http.Response) error { return nil })
	if err == nil && !s.snapshot().Ready {
		err = checkListener(s.Port, s.owner)
	}
	load, problem := int64(-1), err
	if err == nil {
		load, problem = s.load()
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	s.status.Load, s.status.Note, s.mute = load, "", errors.Is(err, errNoAnswer)
	if problem != nil {
		s.status.Note = problem.Error()
	}
	switch {
	case s.closed:
	case err == nil:
		s.status.Ready, s.listed, s.failures = true, true, 0
	default:
		s.failures++
		if s.failures >= unreadyAfter || errors.Is(err, errNotListening) {
			s.status.Ready = false
		}
	}
	return s.status.Ready
}

var (
	errNotListening = errors.New("nothing listens")
	errNoAnswer     = errors.New("gives no answer")
)

// hangs reports whether a replica that has served no longer answers its checks.
func (s *server) hangs() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.listed && s.mute && s.failures >= unreadyAfter
}

// get requests a path, and passes an answer with status 200 to read. Its errors hold no text of the server's.
func (s *server) get(path string, read func(*http.Response) error) error {
	address := net.JoinHostPort(s.Host, strconv.Itoa(s.Port))
	response, err := s.client.Get("http://" + address + path)
	if errors.Is(err, unix.ECONNREFUSED) {
		return fmt.Errorf("%w on %s", errNotListening, address)
	}
	if err != nil {
		return fmt.Errorf("%s %w on %s", path, errNoAnswer, address)
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("%s answers %d", path, response.StatusCode)
	}
	return read(response)
}

// load returns the running and waiting requests, or -1 with an error.
func (s *server) load() (int64, error) {
	var load int64
	err := s.get(s.Metrics, func(r *http.Response) (err error) {
		if load, err = sumMetrics(r.Body, s.Load); err != nil {
			return fmt.Errorf("%s %w", s.Metrics, err)
		}
		return nil
	})
	if err != nil {
		return -1, err
	}
	return load, nil
}

// unlist withdraws the replica's readiness for good. It reports whether requests may have reached it.
func (s *server) unlist() (listed bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.closed, s.status.Ready = true, false
	return s.listed
}

// drain waits until proxies have dropped the replica and its requests have ended. It reports false
// if the deadline comes first. An unknown load counts as work.
func (s *server) drain(deadline time.Time) bool {
	time.Sleep(min(s.Unlist, time.Until(deadline)))
	quietSince := time.Now()
	for time.Now().Before(deadline) {
		load, err := s.load()
		s.mu.Lock()
		s.status.Load = load
		s.mu.Unlock()
		switch {
		case errors.Is(err, errNotListening):
			return true
		case load != 0:
			quietSince = time.Now()
		case time.Since(quietSince) >= quietFor:
			return true
		}
		time.Sleep(checkDraining)
	}
	return false
}

// drainAndSignal sends a stop's signal once the replica has drained, because model servers cut their
// streams at SIGTERM. At the latest it sends the signal in the last quarter of the grace.
func (k *keeper) drainAndSignal(sig unix.Signal, until time.Time, grace time.Duration) {
	drained := k.server.drain(until.Add(-min(grace/4, 5*time.Second)))
	k.mu.Lock()
	defer k.mu.Unlock()
	k.draining = false
	if k.reaped {
		return
	}
	if !drained {
		k.note("its grace ended before its load reached 0")
	}
	k.termed = k.requestSave(sig)
	go k.handOver(k.termed, until, grace)
}
