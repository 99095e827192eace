// Package control talks to one network ASIC miner: it identifies it, logs in, reads it and gives it orders.
//
// An order is a change of pools, power target or sleep. It succeeds once the miner's power or hashrate shows it.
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
	// UUID identifies the intended miner. Settings are never written to another miner at the same address. If it
	// is empty, Apply and Release set it to that of the miner that answers.
	UUID   string
	Memory Memory
	Log    *slog.Logger

	unsaved    map[string][]byte // These values, by key, could not be saved to disk.
	answerLost bool              // The last write got no answer, and it is not known whether it took effect.

	mu        sync.Mutex
	web       *httpClient
	unbatched atomic.Int32 // This counts down the readings that must send each command in its own request.
}

// NewMiner returns a Miner without connecting to it. With an empty login it reads only the data that the miner
// serves without a password.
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
var cgiStatsPages = []string{antminerStatsPage, "/cgi-bin/summary.cgi"}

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

func (m *Miner) read(ctx context.Context, listUnused bool) (parse.Report, []parse.Unused, error) {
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
	loginRefused := IsLoginError(MarkLoginError(err))
	var report parse.Report
	var unused []parse.Unused
	if listUnused {
		report, unused, err = parse.Examine(replies...)
	} else {
		report, err = parse.Replies(replies...)
	}
	if err != nil {
		return report, nil, err
	}
	report.Missed = missed
	report.LoginRefused = loginRefused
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
	if err != nil && m.Identity.Family == parse.Antminer && !isDialTimeout(err) {
		return m.Read(ctx) // Its web pages still answer while its API is down.
	}
	if err != nil {
		return parse.Report{}, err
	}
	return parse.Replies(replies...)
}

// query fetches an HTTP path if pathOrCommand begins with a slash, and sends it as an API command otherwise.
func (m *Miner) query(ctx context.Context, pathOrCommand string) ([]byte, error) {
	switch {
	case pathOrCommand[0] == '/':
		return m.web.get(ctx, pathOrCommand)
	case m.Identity.V3:
		return m.v3Query(ctx, "get.miner.status", pathOrCommand)
	}
	return cgminerRequest(ctx, m.Host, m.Ports.RPC, pathOrCommand, "")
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
	together := slices.DeleteFunc(slices.Clone(queries), func(name string) bool { return !isBatchable(name) })
	if body, ok, err := m.queryBatch(ctx, together); err != nil {
		return nil, err
	} else if ok {
		out = append(out, body)
		queries = slices.DeleteFunc(slices.Clone(queries), isBatchable)
	}
	for i, name := range queries {
		ok := keep(cgminerRequest(ctx, m.Host, m.Ports.RPC, name, ""))
		if (!ok && i == 0) || workload.KindOf(failed) == workload.Invalid {
			break // The service is down or broken, so the other commands are skipped.
		}
	}
	if len(out) == 0 && isDialTimeout(failed) {
		return nil, failed // The address is unreachable, so its web pages are skipped too.
	}
	if family == parse.Avalon && len(out) > 0 {
		// If the reply to "stats" lacks the Avalon's module data, "litestats" may have it.
		if r, err := parse.Replies(out...); err == nil && r.Nominal == nil && r.Power == nil {
			keep(cgminerRequest(ctx, m.Host, m.Ports.RPC, "litestats", ""))
		}
	}
	loginPages := api.loginPages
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
		loginPages = slices.DeleteFunc(slices.Clone(loginPages), func(path string) bool { return slices.Contains(cgiStatsPages, path) })
	}
	for _, path := range api.pages {
		if !keep(m.web.get(ctx, path)) && len(out) == 0 && isDialTimeout(failed) {
			return nil, failed
		}
	}
	if m.Login.Password != "" {
		if family == parse.Braiins {
			if err := m.braiinsLogin(ctx); err != nil {
				return out, err
			}
		}
		for _, path := range loginPages {
			keep(m.web.get(ctx, path))
		}
	}
	return out, failed
}

// dialError returns the cause of a request that got no connection, or nil.
func dialError(err error) *net.OpError {
	if op, ok := errors.AsType[*net.OpError](err); ok && op.Op == "dial" {
		return op
	}
	return nil
}

// isDialTimeout reports whether a connection attempt timed out. No device is at such an address, so its
// other ports need not be tried.
func isDialTimeout(err error) bool {
	dial := dialError(err)
	return dial != nil && dial.Timeout()
}

// Controllable reports whether Sluice supports the miner's family and has any login that it needs.
func (m *Miner) Controllable() bool {
	family := m.Identity.Family
	return family.Controllable() && (m.Login.Password != "" || !family.NeedsLogin())
}
