// Package control talks to one network ASIC miner: it identifies it, logs in, reads it and gives it orders.
//
// An order counts as carried out when the miner's power or hashrate shows it.
package control

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/sluice-project/sluice/agent/device/netminer/parse"
	"github.com/sluice-project/sluice/workload"
)

// Miner is a machine of a known family at an address. It holds no connection. It may be read
// concurrently, but only one caller may change its settings.
type Miner struct {
	Host     string
	Ports    Ports
	Identity Identity
	Login    Login
	// Turns is an optional semaphore that limits how many miners are configured at once.
	Turns chan struct{}
	// UUID names the intended miner, and no other one at the address gets an order. If it is empty,
	// the first order adopts the miner that it finds.
	UUID   string
	Memory Memory
	Log    *slog.Logger

	unsaved    map[string][]byte // These facts could not be written to Memory.
	answerLost bool              // The last order got no answer, and the settings have not been read since.

	mu        sync.Mutex
	web       *httpClient
	unbatched atomic.Int32 // This many more readings send their queries singly.
}

// NewMiner returns a Miner without connecting to it. With an empty login it reads only what needs
// none.
func NewMiner(host string, ports Ports, id Identity, login Login) *Miner {
	m := &Miner{Host: host, Ports: ports.withDefaults(), Identity: id, Login: login, Log: slog.New(slog.DiscardHandler), unsaved: map[string][]byte{}}
	if login.Password != "" && login.User == "" {
		m.Login.User = "root"
	}
	port := m.Ports.Web
	if id.Family == parse.EPIC { // ePIC serves HTTP on the port of the cgminer API.
		port = m.Ports.RPC
	}
	m.web = newHTTPClient("http", host, port, m.Login)
	return m
}

// cgiStatsPages give the statistics of stock Antminers and their clones if the cgminer API is off.
var cgiStatsPages = []string{"/cgi-bin/stats.cgi", "/cgi-bin/summary.cgi"}

// ReadTimeout limits one reading. The replies that arrived in time are used.
const ReadTimeout = 8 * time.Second

// Read takes a full reading of the miner. It returns Unavailable if no reply arrives.
func (m *Miner) Read(ctx context.Context) (parse.Report, error) {
	report, _, err := m.read(ctx, false)
	return report, err
}

// Examine is like Read, but also lists the unknown keys in the replies.
func (m *Miner) Examine(ctx context.Context) (parse.Report, []parse.Unused, error) {
	return m.read(ctx, true)
}

func (m *Miner) read(ctx context.Context, list bool) (parse.Report, []parse.Unused, error) {
	ctx, cancel := context.WithTimeout(ctx, ReadTimeout)
	defer cancel()
	replies, err := m.fetchReplies(ctx)
	if len(replies) == 0 {
		if err == nil {
			err = workload.Errorf(workload.Unavailable, "%s does not answer", m.Host)
		}
		return parse.Report{}, nil, err
	}
	missed := workload.KindOf(err) == workload.Unavailable
	var report parse.Report
	var unused []parse.Unused
	if list {
		report, unused, err = parse.Examine(replies...)
	} else {
		report, err = parse.Replies(replies...)
	}
	if err != nil {
		return report, nil, err
	}
	report.Missed = missed
	// Identification may have found a more specific family than the replies show.
	if m.Identity.Family.Rank() < report.Family.Rank() {
		report.Family = m.Identity.Family
		if report.Make == "" {
			report.Make = report.Family.Maker()
		}
	}
	return report, unused, nil
}

// readStatus reads only enough to show whether the miner hashes, and for which pool.
func (m *Miner) readStatus(ctx context.Context) (parse.Report, error) {
	queries := protocols[m.Identity.Family].statusQueries
	if len(queries) == 0 {
		return m.Read(ctx)
	}
	ctx, cancel := context.WithTimeout(ctx, ReadTimeout)
	defer cancel()
	replies, err := m.queryAll(ctx, queries)
	if err != nil && m.Identity.Family == parse.Antminer && !unreachable(err) {
		return m.Read(ctx) // Its web pages still answer while its API is down.
	}
	if err != nil {
		return parse.Report{}, err
	}
	return parse.Replies(replies...)
}

// query requests an HTTP path if what begins with a slash, and sends an API command otherwise.
func (m *Miner) query(ctx context.Context, what string) ([]byte, error) {
	switch {
	case what[0] == '/':
		return m.web.get(ctx, what)
	case m.Identity.V3:
		return m.v3Query(ctx, "get.miner.status", what)
	}
	return cgminerRequest(ctx, m.Host, m.Ports.RPC, what, "")
}

// Hashing checks with one request that the miner still hashes. If it returns false, the miner is
// asleep or something is wrong, and the caller should take a full reading.
func (m *Miner) Hashing(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, replyTimeout)
	defer cancel()
	if !m.Identity.V3 && len(protocols[m.Identity.Family].commands) == 0 {
		return false // This family has no cheap summary command.
	}
	body, err := m.query(ctx, "summary")
	if err != nil {
		return false // The full reading will report the error.
	}
	report, err := parse.Replies(body)
	return err == nil && report.State == parse.StateMining && report.MayHash()
}

func (m *Miner) fetchReplies(ctx context.Context) ([][]byte, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	var out [][]byte
	var failed error
	keep := func(body []byte, err error) bool {
		if err != nil {
			failed = err
			return false
		}
		out = append(out, body)
		return true
	}
	family := m.Identity.Family
	api := protocols[family]
	queries := api.commands
	if len(queries) == 0 && !api.httpOnly {
		queries = defaultCommands
	}
	if m.Identity.V3 {
		queries = nil
		for _, q := range []struct{ cmd, param string }{{"get.device.info", ""}, {"get.miner.status", "summary"}, {"get.miner.status", "edevs"}, {"get.miner.status", "pools"}} {
			if !keep(m.v3Query(ctx, q.cmd, q.param)) {
				break
			}
		}
	}
	together := slices.DeleteFunc(slices.Clone(queries), func(name string) bool { return !batchable(name) })
	if body, ok, err := m.queryBatch(ctx, together); err != nil {
		return nil, err
	} else if ok {
		out = append(out, body)
		queries = slices.DeleteFunc(slices.Clone(queries), batchable)
	}
	for i, name := range queries {
		ok := keep(cgminerRequest(ctx, m.Host, m.Ports.RPC, name, ""))
		if (!ok && i == 0) || workload.KindOf(failed) == workload.Invalid {
			break // The service is down or broken, so the other commands are skipped.
		}
	}
	if len(out) == 0 && unreachable(failed) {
		return nil, failed // The address is unreachable, so its web pages are skipped too.
	}
	if family == parse.Avalon && len(out) > 0 {
		// If stats omits the module, litestats may have it.
		if r, err := parse.Replies(out...); err == nil && r.Nominal == nil && r.Power == nil {
			keep(cgminerRequest(ctx, m.Host, m.Ports.RPC, "litestats", ""))
		}
	}
	switch {
	case family == parse.IceRiver:
		keep(m.readIceRiverPanel(ctx))
	case family == parse.Whatsminer && !m.Identity.V3 && len(out) > 0 && !slices.ContainsFunc(out, func(reply []byte) bool { return bytes.Contains(reply, []byte(`"MAC"`)) }):
		keep(cgminerRequest(ctx, m.Host, m.Ports.RPC, "get_miner_info", "")) // Newer releases report the MAC only here.
	case (family == parse.Antminer || family == parse.Hammer || family == parse.Elphapex) && len(out) == 0 && m.Login.Password != "":
		for _, path := range cgiStatsPages {
			if body, err := m.web.get(ctx, path); err == nil {
				out = append(out, body)
			}
		}
	}
	for _, path := range api.pages {
		if !keep(m.web.get(ctx, path)) && len(out) == 0 && unreachable(failed) {
			return nil, failed
		}
	}
	if m.Login.Password != "" {
		if family == parse.Braiins {
			if err := m.braiinsLogin(ctx); err != nil {
				return out, err
			}
		}
		for _, path := range api.loginPages {
			keep(m.web.get(ctx, path))
		}
	}
	return out, failed
}

// unreachable reports whether a connection attempt timed out. No device is at such an address, so its
// other ports need not be tried.
func unreachable(err error) bool {
	dial, ok := errors.AsType[*net.OpError](err)
	return ok && dial.Op == "dial" && dial.Timeout()
}

// Controllable reports whether Sluice supports the miner's family and has any login that it needs.
func (m *Miner) Controllable() bool {
	family := m.Identity.Family
	return family.Controllable() && (m.Login.Password != "" || !family.NeedsLogin())
}
