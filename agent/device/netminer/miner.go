package netminer

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/sluice-project/sluice/agent/device/netminer/lenient"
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

	facts  map[string][]byte // that Memory does not hold
	unsure bool              // the answer to its last order was lost, and its settings were not read since

	mu    sync.Mutex
	web   *web
	apart atomic.Int32 // how often it is still asked one thing at a time
}

// NewMiner prepares to speak to a device. An empty login reads what is open to
// all.
func NewMiner(host string, ports Ports, id Identity, login Login) *Miner {
	m := &Miner{Host: host, Ports: ports.defaults(), Identity: id, Login: login, Log: slog.New(slog.DiscardHandler), facts: map[string][]byte{}}
	if login.Password != "" && login.User == "" {
		m.Login.User = "root"
	}
	port := m.Ports.Web
	if id.Family == EPIC { // speaks HTTP where others speak the cgminer API
		port = m.Ports.RPC
	}
	m.web = newWeb("http", host, port, m.Login)
	return m
}

// Open identifies an address and prepares to speak to it.
func Open(ctx context.Context, host string, ports Ports, login Login) (*Miner, error) {
	id, err := Identify(ctx, host, ports)
	if err != nil {
		return nil, err
	}
	return NewMiner(host, ports, id, login), nil
}

// cgiFigures are the pages of stock Antminers, and of what copies them, that tell what the API
// would where that is switched off.
var cgiFigures = []string{"/cgi-bin/stats.cgi", "/cgi-bin/summary.cgi"}

// readLimit bounds one reading; what came until then is used.
const readLimit = 8 * time.Second

// Read asks for everything a device tells. Unavailable: nothing came.
func (m *Miner) Read(ctx context.Context) (Report, error) {
	report, _, err := m.read(ctx, false)
	return report, err
}

// Examine is Read, and lists what of the replies was of no use.
func (m *Miner) Examine(ctx context.Context) (Report, []Unused, error) { return m.read(ctx, true) }

func (m *Miner) read(ctx context.Context, list bool) (Report, []Unused, error) {
	ctx, cancel := context.WithTimeout(ctx, readLimit)
	defer cancel()
	replies, err := m.replies(ctx)
	if len(replies) == 0 {
		if err == nil {
			err = workload.Errorf(workload.Unavailable, "%s does not answer", m.Host)
		}
		return Report{}, nil, err
	}
	missed := workload.KindOf(err) == workload.Unavailable
	var report Report
	var unused []Unused
	if list {
		report, unused, err = Examine(replies...)
	} else {
		report, err = Parse(replies...)
	}
	if err != nil {
		return report, nil, err
	}
	report.Missed = missed
	// What the address was found to be may be more than its replies show.
	if m.Identity.Family.rank() < report.Family.rank() {
		report.Family = m.Identity.Family
		if report.Make == "" {
			report.Make = report.Family.Maker()
		}
	}
	return report, unused, nil
}

// look is Read as far as it tells what a device does and for whom.
func (m *Miner) look(ctx context.Context) (Report, error) {
	asked := protocols[m.Identity.Family].statusQueries
	if len(asked) == 0 {
		return m.Read(ctx)
	}
	ctx, cancel := context.WithTimeout(ctx, readLimit)
	defer cancel()
	replies, err := m.askAll(ctx, asked)
	if err != nil && m.Identity.Family == Antminer && !unreachable(err) {
		return m.Read(ctx) // its pages tell while its API is down
	}
	if err != nil {
		return Report{}, err
	}
	return Parse(replies...)
}

// ask puts one question to a device: a path to its pages, else a word to its API.
func (m *Miner) ask(ctx context.Context, what string) ([]byte, error) {
	switch {
	case what[0] == '/':
		return m.web.get(ctx, what)
	case m.Identity.V3:
		return m.v3Ask(ctx, "get.miner.status", what)
	}
	return ask(ctx, m.Host, m.Ports.RPC, what, "")
}

// works asks a device the one thing that tells that it hashes on. False asks for a whole
// reading: it seems to rest, or something is wrong.
func (m *Miner) works(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, replyLimit)
	defer cancel()
	if !m.Identity.V3 && len(protocols[m.Identity.Family].commands) == 0 {
		return false // it is read whole by one question
	}
	body, err := m.ask(ctx, "summary")
	if err != nil {
		return false // the whole reading says what is wrong
	}
	report, err := Parse(body)
	return err == nil && report.State == StateMining && report.works()
}

func (m *Miner) replies(ctx context.Context) ([][]byte, error) {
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
	asked := api.commands
	if len(asked) == 0 && !api.httpOnly {
		asked = defaultCommands
	}
	if m.Identity.V3 {
		asked = nil
		for _, q := range []struct{ cmd, param string }{{"get.device.info", ""}, {"get.miner.status", "summary"}, {"get.miner.status", "edevs"}, {"get.miner.status", "pools"}} {
			if !keep(m.v3Ask(ctx, q.cmd, q.param)) {
				break
			}
		}
	}
	together := slices.DeleteFunc(slices.Clone(asked), func(name string) bool { return !joinable(name) })
	if body, ok, err := m.joined(ctx, together); err != nil {
		return nil, err
	} else if ok {
		out = append(out, body)
		asked = slices.DeleteFunc(slices.Clone(asked), joinable)
	}
	for i, name := range asked {
		ok := keep(ask(ctx, m.Host, m.Ports.RPC, name, ""))
		if !ok && i == 0 || workload.KindOf(failed) == workload.Invalid {
			break // a service that is down or mad is not asked seven times
		}
	}
	if len(out) == 0 && unreachable(failed) {
		return nil, failed // nor is an address where nobody is
	}
	if family == Avalon && len(out) > 0 {
		// Where stats leaves the module out, litestats may hold it.
		if r, err := Parse(out...); err == nil && r.Nominal == nil && r.Power == nil {
			keep(ask(ctx, m.Host, m.Ports.RPC, "litestats", ""))
		}
	}
	switch {
	case family == IceRiver:
		keep(m.icePanel(ctx))
	case family == Whatsminer && !m.Identity.V3 && len(out) > 0 && !slices.ContainsFunc(out, func(reply []byte) bool { return bytes.Contains(reply, []byte(`"MAC"`)) }):
		keep(ask(ctx, m.Host, m.Ports.RPC, "get_miner_info", "")) // newer releases tell the MAC only here
	case (family == Antminer || family == Hammer || family == Elphapex) && len(out) == 0 && m.Login.Password != "":
		for _, path := range cgiFigures {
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
		if family == Braiins {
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

// braiinsLogin fetches a token where none is held; tokens live for an hour.
func (m *Miner) braiinsLogin(ctx context.Context) error {
	if m.web.token != "" {
		if a, err := m.web.do(ctx, http.MethodGet, "/api/v1/miner/details", nil); err == nil && a.status != http.StatusUnauthorized && a.status != http.StatusForbidden {
			return nil
		}
		m.web.token = ""
	}
	body, err := json.Marshal(map[string]string{"username": m.Login.User, "password": m.Login.Password})
	if err != nil {
		return workload.Errorf(workload.Internal, "login: %w", err)
	}
	reply, err := m.web.must(ctx, http.MethodPost, "/api/v1/auth/login", body)
	if err != nil {
		return err
	}
	r, err := lenient.Parse(reply)
	if err != nil {
		return err
	}
	if m.web.token = r.Value.Get("token").Str(); m.web.token == "" {
		return workload.Errorf(workload.Denied, "%s gives no token", m.Host)
	}
	return nil
}
