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

// Miner is one device at an address, of a known family. It holds no
// connection; its methods may be called at once by several, but its settings
// must have one writer.
type Miner struct {
	Host     string
	Ports    Ports
	Identity Identity
	Login    Login
	// Turns bounds how many miners are brought to their settings at once, for those who
	// steer many: a thousand that all ask at once only wait for one another.
	Turns chan struct{}
	// UUID names the machine that is meant: no other one at the address gets an order. Where it
	// is empty, the first order takes the machine that it finds.
	UUID   string
	Memory Memory
	Log    *slog.Logger

	unsaved    map[string][]byte // that Memory does not hold
	answerLost bool              // the answer to its last order was lost, and its settings were not read since

	mu        sync.Mutex
	web       *httpClient
	unbatched atomic.Int32 // how often it is still asked one thing at a time
}

// NewMiner prepares to speak to a device. An empty login reads what is open to
// all.
func NewMiner(host string, ports Ports, id Identity, login Login) *Miner {
	m := &Miner{Host: host, Ports: ports.withDefaults(), Identity: id, Login: login, Log: slog.New(slog.DiscardHandler), unsaved: map[string][]byte{}}
	if login.Password != "" && login.User == "" {
		m.Login.User = "root"
	}
	port := m.Ports.Web
	if id.Family == parse.EPIC { // speaks HTTP where others speak the cgminer API
		port = m.Ports.RPC
	}
	m.web = newHTTPClient("http", host, port, m.Login)
	return m
}

// cgiStatsPages are the pages of stock Antminers, and of what copies them, that tell what the API
// would where that is switched off.
var cgiStatsPages = []string{"/cgi-bin/stats.cgi", "/cgi-bin/summary.cgi"}

// ReadTimeout bounds one reading; what came until then is used.
const ReadTimeout = 8 * time.Second

// Read asks for everything a device tells. Unavailable: nothing came.
func (m *Miner) Read(ctx context.Context) (parse.Report, error) {
	report, _, err := m.read(ctx, false)
	return report, err
}

// Examine is Read, and lists what of the replies was of no use.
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
	// What the address was found to be may be more than its replies show.
	if m.Identity.Family.Rank() < report.Family.Rank() {
		report.Family = m.Identity.Family
		if report.Make == "" {
			report.Make = report.Family.Maker()
		}
	}
	return report, unused, nil
}

// readStatus is Read as far as it tells what a device does and for whom.
func (m *Miner) readStatus(ctx context.Context) (parse.Report, error) {
	queries := protocols[m.Identity.Family].statusQueries
	if len(queries) == 0 {
		return m.Read(ctx)
	}
	ctx, cancel := context.WithTimeout(ctx, ReadTimeout)
	defer cancel()
	replies, err := m.queryAll(ctx, queries)
	if err != nil && m.Identity.Family == parse.Antminer && !unreachable(err) {
		return m.Read(ctx) // its pages tell while its API is down
	}
	if err != nil {
		return parse.Report{}, err
	}
	return parse.Replies(replies...)
}

// query puts one question to a device: a path to its pages, else a word to its API.
func (m *Miner) query(ctx context.Context, what string) ([]byte, error) {
	switch {
	case what[0] == '/':
		return m.web.get(ctx, what)
	case m.Identity.V3:
		return m.v3Query(ctx, "get.miner.status", what)
	}
	return cgminerRequest(ctx, m.Host, m.Ports.RPC, what, "")
}

// Hashing asks a device the one thing that tells that it hashes on. False asks for a whole
// reading: it seems to rest, or something is wrong.
func (m *Miner) Hashing(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, replyTimeout)
	defer cancel()
	if !m.Identity.V3 && len(protocols[m.Identity.Family].commands) == 0 {
		return false // it is read whole by one question
	}
	body, err := m.query(ctx, "summary")
	if err != nil {
		return false // the whole reading says what is wrong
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
		if !ok && i == 0 || workload.KindOf(failed) == workload.Invalid {
			break // a service that is down or mad is not asked seven times
		}
	}
	if len(out) == 0 && unreachable(failed) {
		return nil, failed // nor is an address where nobody is
	}
	if family == parse.Avalon && len(out) > 0 {
		// Where stats leaves the module out, litestats may hold it.
		if r, err := parse.Replies(out...); err == nil && r.Nominal == nil && r.Power == nil {
			keep(cgminerRequest(ctx, m.Host, m.Ports.RPC, "litestats", ""))
		}
	}
	switch {
	case family == parse.IceRiver:
		keep(m.readIceRiverPanel(ctx))
	case family == parse.Whatsminer && !m.Identity.V3 && len(out) > 0 && !slices.ContainsFunc(out, func(reply []byte) bool { return bytes.Contains(reply, []byte(`"MAC"`)) }):
		keep(cgminerRequest(ctx, m.Host, m.Ports.RPC, "get_miner_info", "")) // newer releases tell the MAC only here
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

// unreachable reports whether an address took no connection and refused none either: no
// device is there, and its other ports will not do better.
func unreachable(err error) bool {
	dial, ok := errors.AsType[*net.OpError](err)
	return ok && dial.Op == "dial" && dial.Timeout()
}

// Controllable reports whether Sluice can tell the miner what to do.
func (m *Miner) Controllable() bool {
	family := m.Identity.Family
	return family.Controllable() && (m.Login.Password != "" || !family.NeedsLogin())
}
