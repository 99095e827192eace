package minertest

import (
	"context"
	"io"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sluice-project/sluice/agent/device/netminer/control"
	"github.com/sluice-project/sluice/agent/device/netminer/emulate"
	"github.com/sluice-project/sluice/agent/device/netminer/fleet"
	"github.com/sluice-project/sluice/agent/device/netminer/parse"
)

// These are the loopback addresses of a Bench's network in memory.
const FirstAddr, SecondAddr = "127.0.0.1", "127.0.0.2"

// OurPools are the pools that tests order.
var OurPools = []control.PoolSetting{{URL: "stratum+tcp://a.example:3333", User: "w.1"}, {URL: "stratum+tcp://b.example:3333", User: "w.1"}}

// Bench is one emulated miner at FirstAddr, on a network in memory and in virtual time.
type Bench struct {
	*testing.T
	emulate.Network
	Ctx    context.Context
	Model  *emulate.Model
	Memory control.Memory
	Power  bool
	// FormerRuns holds the environments of the runs that a fleet finds at its start.
	FormerRuns [][]string
}

// NewModel returns an emulated miner that takes 3 s to obey. Its MAC derives from seat.
func NewModel(t *testing.T, kind parse.Family, v3 bool, seat string) *emulate.Model {
	t.Helper()
	m, err := emulate.NewModel(kind, v3)
	if err != nil {
		t.Fatal(err)
	}
	m.Seat, m.Delay = seat, 3*time.Second
	return m
}

// OnBench runs a test on a Bench with a miner of the given kind.
func OnBench(t *testing.T, kind parse.Family, v3 bool, test func(*Bench)) {
	synctest.Test(t, func(t *testing.T) {
		b := &Bench{T: t, Model: NewModel(t, kind, v3, "first"), Memory: control.MemoryIn(t.TempDir())}
		b.Ctx = control.WithDialer(t.Context(), b.Dial)
		b.Plug(FirstAddr, b.Model)
		test(b)
		time.Sleep(time.Hour) // Slow miners finish their answers meanwhile.
	})
}

// EachFamily runs a test on a Bench for each of Families.
func EachFamily(t *testing.T, test func(*Bench)) {
	t.Parallel()
	for _, f := range Families {
		t.Run(f.Name, func(t *testing.T) { OnBench(t, f.Kind, f.V3, func(b *Bench) { b.Power = f.Power; test(b) }) })
	}
}

// Miner returns the miner as a new process sees it. Only the Memory on disk is shared.
func (b *Bench) Miner() *control.Miner {
	m := control.NewMiner(FirstAddr, control.Ports{}, control.Identity{Family: b.Model.Kind, V3: b.Model.Version3}, b.Model.Login)
	m.UUID, m.Memory = b.Model.UUID(), b.Memory
	return m
}

// Apply applies an order, and fails the test on an error.
func (b *Bench) Apply(order control.Order) control.Outcome {
	b.Helper()
	out, err := b.Miner().Apply(b.Ctx, order, control.Watch{Within: 10 * time.Minute})
	if err != nil {
		b.Fatalf("%v; orders %v", err, b.Model.Ordered())
	}
	return out
}

// StartSession runs a session. The returned function ends it and returns its error.
func (b *Bench) StartSession(s control.Session) (end func() error) {
	ctx, cancel := context.WithCancel(b.Ctx)
	done := make(chan error, 1)
	s.Miner = b.Miner()
	go func() { done <- s.Run(ctx) }()
	return func() error { cancel(); return <-done }
}

// WantMining fails the test unless the miner hashes for the given pool.
func (b *Bench) WantMining(url string) {
	b.Helper()
	if asleep, pools, _, ghs := b.Model.Seen(); asleep || ghs == 0 || !control.SameEndpoint(pools[0].URL, url) {
		b.Fatalf("asleep %v, %d GH/s for %v; orders %v", asleep, ghs, pools, b.Model.Ordered())
	}
}

// StartFleet starts a fleet for 127.0.0.1 to 127.0.0.4. It expects miners at the named addresses.
func (b *Bench) StartFleet(named ...string) *fleet.Driver {
	targets, _ := fleet.Targets(FirstAddr + "-4")
	var logins control.Logins
	for _, f := range Families {
		logins = append(logins, control.LoginRule{Family: f.Kind, Login: NewModel(b.T, f.Kind, f.V3, "").Login})
	}
	logins = append(logins, control.LoginRule{Family: parse.IceRiver, Login: control.Login{User: "admin", Password: "a&b"}})
	formerRuns := func() [][]string { return b.FormerRuns }
	f := fleet.Start(fleet.Config{Targets: targets, Expected: fleet.Expected(named...), Logins: logins, Memory: b.Memory, Dial: b.Dial, FormerRuns: formerRuns})
	time.Sleep(time.Second)
	return f.Drivers()[0].(*fleet.Driver)
}

// WebDevice is a device with nothing but a web server.
type WebDevice http.HandlerFunc

// Family, RPC, V3 and Web implement emulate.Miner.
func (WebDevice) Family() parse.Family { return parse.Other }

func (WebDevice) RPC() func([]byte) []byte { return nil }

func (WebDevice) V3() func([]byte) []byte { return nil }

func (p WebDevice) Web() http.Handler { return http.HandlerFunc(p) }

// IceRiver returns an emulated IceRiver whose panel needs the given password.
func IceRiver(password string) WebDevice {
	return func(w http.ResponseWriter, r *http.Request) {
		_, stranger := r.Cookie("session")
		switch {
		case r.URL.Path == "/user/loginpost" && r.PostFormValue("post") == "6" && r.PostFormValue("pwd") == password:
			http.SetCookie(w, &http.Cookie{Name: "session", Value: "1"})
		case r.URL.Path == "/user/userpanel" && r.PostFormValue("post") == "4" && stranger == nil:
			io.WriteString(w, `{"error":0,"data":{"softver1":"X_1_ks3m_miner","mac":"02:00:00:00:00:75","rtpow":"6010G","avgpow":"6000G","unit":"G","runtime":"01:00:00:00","fans":[4000],
				"boards":[{"no":1,"chipnum":18,"chipsuc":18,"rtpow":"6010G","intmp":41,"outtmp":58}]},"message":""}`)
		default:
			io.WriteString(w, "<html><TITLE>\u7528\u6237\u754c\u9762</TITLE></html>")
		}
	}
}
