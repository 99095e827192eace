// Package minerapi is how Sluice's own miners tell what they do: the summary of
// xmrig's HTTP API, on loopback, behind a bearer token. The agent reads it as it
// reads any miner's.
package minerapi

import (
	"context"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/sluice-project/sluice/agent/mining/stratum"
)

// TokenEnv names the environment variable with the bearer token. The
// environment is private to the user; a command line is not.
const TokenEnv = "SLUICE_MINER_TOKEN"

// Summary has the shape of xmrig's /2/summary.
type Summary struct {
	ID         string     `json:"id"`
	WorkerID   string     `json:"worker_id"`
	Uptime     int64      `json:"uptime"` // seconds
	Restricted bool       `json:"restricted"`
	Kind       string     `json:"kind"`
	UA         string     `json:"ua"`
	Version    string     `json:"version"`
	Algo       string     `json:"algo"`
	Paused     bool       `json:"paused"`
	Hashrate   Hashrate   `json:"hashrate"`
	Results    Results    `json:"results"`
	Connection Connection `json:"connection"`
	// Chain is what only a miner of hashing chips has to tell.
	Chain any `json:"chain,omitempty"`
}

// Hashrate is in H/s, over 10 s, 60 s and 15 min; null while not known.
type Hashrate struct {
	Total   [3]json.Marshaler `json:"total"`
	Highest json.Marshaler    `json:"highest,omitempty"`
}

// Results are the pool's verdicts. HashesTotal is what the accepted shares
// stand for by their difficulty, not what was computed: it is what earns.
type Results struct {
	DiffCurrent json.Marshaler `json:"diff_current,omitempty"`
	SharesGood  *uint64        `json:"shares_good,omitempty"`
	SharesTotal *uint64        `json:"shares_total,omitempty"`
	HashesTotal json.Marshaler `json:"hashes_total,omitempty"`
}

// Connection is the pool session.
type Connection struct {
	Pool     string            `json:"pool"`
	Uptime   int64             `json:"uptime"` // seconds; 0 = not connected
	Ping     int64             `json:"ping"`   // ms
	Failures uint64            `json:"failures"`
	Accepted uint64            `json:"accepted"`
	Rejected uint64            `json:"rejected"`
	Stale    uint64            `json:"stale"`
	Unsent   uint64            `json:"unsent"`
	ByCode   map[string]uint64 `json:"rejected_by,omitempty"`
	Hijacks  uint64            `json:"refused_redirects"`
}

// Thousandths is a figure written as a decimal of three digits, Thousands one
// written as a whole number of thousands; neither meets a float on its way.
type (
	Thousandths uint64
	Thousands   uint64
)

func (t Thousandths) MarshalJSON() ([]byte, error) {
	return fmt.Appendf(nil, "%d.%03d", uint64(t)/1000, uint64(t)%1000), nil
}

func (t Thousands) MarshalJSON() ([]byte, error) {
	text := strconv.AppendUint(nil, uint64(t), 10)
	if t == 0 {
		return text, nil
	}
	return append(text, "000"...), nil
}

// Session fills in what a pool session knows.
func (s *Summary) Session(st stratum.Stats, now time.Time) {
	shares, verdicts := st.Accepted, st.Accepted+st.Rejects()
	s.Results.DiffCurrent, s.Results.HashesTotal = st.Difficulty, Thousands(st.Work)
	s.Results.SharesGood, s.Results.SharesTotal = &shares, &verdicts
	c := &s.Connection
	c.Pool = st.Pool
	if st.Connected {
		c.Uptime = max(int64(now.Sub(st.Since)/time.Second), 1)
	}
	c.Failures, c.Accepted, c.Rejected, c.Stale, c.Hijacks = st.Failures, st.Accepted, st.Rejects(), st.Stale, st.Hijacks
	c.ByCode = map[string]uint64{}
	for code, n := range st.Rejected {
		c.ByCode[code.String()] += n
	}
}

// Server answers on one loopback address.
type Server struct {
	listener net.Listener
	token    [sha256.Size]byte
}

// Listen binds a loopback host:port. Without a token, or on any other address,
// it refuses: what is told may name wallets.
func Listen(addr, token string) (*Server, error) {
	if token == "" {
		return nil, errors.New("needs a bearer token")
	}
	if err := Loopback(addr); err != nil {
		return nil, err
	}
	config := net.ListenConfig{KeepAlive: -1} // who asks does so by a connection each time
	l, err := config.Listen(context.Background(), "tcp", addr)
	if err != nil {
		return nil, err
	}
	return &Server{listener: l, token: sha256.Sum256([]byte(token))}, nil
}

// Loopback takes literal loopback addresses only: a name could resolve to
// something else by the time it is bound.
func Loopback(addr string) error {
	host, _, err := net.SplitHostPort(addr)
	if err != nil {
		return err
	}
	if ip := net.ParseIP(host); ip == nil || !ip.IsLoopback() {
		return fmt.Errorf("%q is not a loopback address such as 127.0.0.1", host)
	}
	return nil
}

// Addr is the bound host:port; empty of no Server.
func (s *Server) Addr() string {
	if s == nil {
		return ""
	}
	return s.listener.Addr().String()
}

// Close frees the address of a Server that will not serve.
func (s *Server) Close() error {
	if s == nil {
		return nil
	}
	return s.listener.Close()
}

// Serve answers until ctx ends; no Server serves nothing.
func (s *Server) Serve(ctx context.Context, log *slog.Logger, summary func(now time.Time) Summary) {
	if s == nil {
		return
	}
	srv := &http.Server{Handler: s.handler(summary), ReadTimeout: 5 * time.Second, WriteTimeout: 5 * time.Second,
		IdleTimeout: time.Minute, MaxHeaderBytes: 4 << 10}
	stop := context.AfterFunc(ctx, func() { srv.Close() })
	defer stop()
	if err := srv.Serve(s.listener); ctx.Err() == nil {
		log.Error("statistics API ended", "error", err)
	}
}

func (s *Server) handler(summary func(now time.Time) Summary) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case !s.authorised(r):
			w.Header().Set("WWW-Authenticate", "Bearer")
			http.Error(w, "unauthorised", http.StatusUnauthorized)
		case r.URL.Path != "/2/summary" && r.URL.Path != "/1/summary":
			http.Error(w, "not found", http.StatusNotFound)
		case r.Method != http.MethodGet:
			http.Error(w, "method not allowed", http.StatusMethodNotAllowed)
		default:
			w.Header().Set("Content-Type", "application/json")
			// A failed write means the reader has left; there is nobody to tell.
			_ = json.NewEncoder(w).Encode(summary(time.Now()))
		}
	})
}

// authorised compares digests, so that neither content nor length of the token
// shows in the time taken.
func (s *Server) authorised(r *http.Request) bool {
	given, ok := strings.CutPrefix(r.Header.Get("Authorization"), "Bearer ")
	sum := sha256.Sum256([]byte(given))
	return ok && subtle.ConstantTimeCompare(sum[:], s.token[:]) == 1
}
