package control_test

import (
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/agent/device/netminer/control"
	"github.com/sluice-project/sluice/agent/device/netminer/emulate"
	"github.com/sluice-project/sluice/agent/device/netminer/minertest"
	"github.com/sluice-project/sluice/agent/device/netminer/parse"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// speak makes the bench's miner speak a dialect, and returns it as an agent would know it.
func speak(b *minertest.Bench, dialect emulate.Dialect) *control.Miner {
	b.Model.Dialect = dialect
	b.Plug(minertest.FirstAddr, b.Model)
	m := b.Miner()
	m.UUID = "" // Braiins OS tells its MAC only through REST.
	return m
}

func TestEveryGenerationTakesItsOrders(t *testing.T) {
	t.Parallel()
	for dialect, family := range map[emulate.Dialect]parse.Family{
		emulate.AntminerWorkMode: parse.Antminer, emulate.AntminerText: parse.Antminer, emulate.Antminer2026: parse.Antminer,
		emulate.AvalonA10: parse.Avalon, emulate.AvalonSlots: parse.Avalon, emulate.BraiinsGraphQL: parse.Braiins,
	} {
		t.Run(string(dialect), func(t *testing.T) {
			minertest.OnBench(t, family, false, func(b *minertest.Bench) {
				m := speak(b, dialect)
				apply := func(order control.Order) control.Outcome {
					out, err := m.Apply(b.Ctx, order, control.Watch{})
					if err != nil {
						b.Fatalf("%+v: %v; orders %v", order, err, b.Model.Ordered())
					}
					return out
				}
				mine := control.Order{Asleep: new(false), Pools: minertest.OurPools}
				for _, order := range []control.Order{mine, control.Wake()} {
					apply(control.Sleep())
					if asleep, _, _, ghs := b.Model.Seen(); !asleep || ghs != 0 {
						b.Fatalf("got asleep %v at %d GH/s, want a sleep", asleep, ghs)
					}
					apply(order)
					b.WantMining(minertest.OurPools[0].URL)
				}
				if apply(mine).Changed {
					b.Errorf("the same order was written again: %v", b.Model.Ordered())
				}
				if family == parse.Braiins {
					if got := apply(control.Order{Power: 2500}).Report.Power.Watts; got != 2500 {
						b.Errorf("got %d W, want 2500", got)
					}
				}
				if err := m.Locate(b.Ctx, true); err != nil {
					b.Errorf("locate: %v", err)
				}
				if _, err := m.Release(b.Ctx, false, control.Watch{}); err != nil {
					b.Fatalf("release: %v", err)
				}
				b.WantMining("old.example:3333")
			})
		})
	}
}

// withWeb is a miner whose answers to some HTTP requests are replaced.
type withWeb struct {
	*emulate.Model
	path   string
	status int
	body   string
}

func (m withWeb) Web() http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !strings.HasSuffix(r.URL.Path, m.path) {
			m.Model.Web().ServeHTTP(w, r)
			return
		}
		w.WriteHeader(m.status)
		io.WriteString(w, m.body)
	})
}

func TestARefusalShowsTheMinersWords(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		status     int
		body, want string
		kind       workload.Kind
	}{
		{400, `{"error": "pool password too long"}`, "400: pool password too long", workload.Denied},
		{422, "<html><head><title>x</title></head><h1>Not\nnow, root</h1></html>", "422: Not now, ***", workload.Denied},
		{200, `{"stats":"error","code":"M001","msg":"Invalid JSON"}`, "Invalid JSON", workload.Denied},
		{500, "flash is full", "500: flash is full", workload.Unavailable},
	} {
		minertest.OnBench(t, parse.Antminer, false, func(b *minertest.Bench) {
			b.Plug(minertest.FirstAddr, withWeb{b.Model, "set_miner_conf.cgi", c.status, c.body})
			_, err := b.Miner().Apply(b.Ctx, control.Sleep(), control.Watch{Within: time.Minute})
			if err == nil || workload.KindOf(err) != c.kind || !strings.Contains(err.Error(), c.want) || control.IsLoginError(control.MarkLoginError(err)) {
				b.Errorf("got %v, want %v with %q and no refused login", err, c.kind, c.want)
			}
		})
	}
}

func TestAWhatsminersTokensAreNotUsedUp(t *testing.T) {
	t.Parallel()
	minertest.OnBench(t, parse.Whatsminer, false, func(b *minertest.Bench) {
		locate := func(m *control.Miner) error { return m.Locate(b.Ctx, true) }
		for i := range 34 {
			if err := locate(b.Miner()); err != nil {
				b.Fatalf("order %d: %v", i, err)
			}
		}
		if err := b.Miner().Reboot(b.Ctx); err != nil {
			b.Fatal(err)
		}
		if err := locate(b.Miner()); err != nil {
			b.Fatalf("after a restart: %v", err)
		}
		var err error
		for i := 0; i < 34 && err == nil; i++ {
			stranger := b.Miner()
			stranger.Memory = ""
			err = locate(stranger)
		}
		if workload.KindOf(err) != workload.Exhausted || !strings.Contains(err.Error(), "over max connect") {
			b.Errorf("got %v, want Exhausted in the miner's words", err)
		}
		for _, wait := range []time.Duration{0, time.Hour} {
			time.Sleep(wait)
			if err := locate(b.Miner()); err != nil {
				b.Errorf("%v after others took all tokens: %v", wait, err)
			}
		}
	})
}

func TestAccessIsWhatTheMinerConfirms(t *testing.T) {
	minertest.EachFamily(t, func(b *minertest.Bench) {
		want := []control.AccessStatus{control.Confirmed, control.LoginRefused, control.NoLogin}
		switch b.Model.Kind {
		case parse.AxeOS:
			want[1], want[2] = control.Confirmed, control.Confirmed
		case parse.LuxOS:
			want[1] = control.Confirmed
		case parse.Avalon:
			want[0], want[1] = control.LoginUntested, control.LoginUntested
		}
		for i, login := range []control.Login{b.Model.Login, {User: "root", Password: "wrong"}, {}} {
			m := control.NewMiner(minertest.FirstAddr, control.Ports{}, b.Miner().Identity, login)
			if got := m.CheckAccess(b.Ctx); got.Status != want[i] {
				b.Errorf("login %v: got %+v, want %q", login, got, want[i])
			}
		}
		if slices.ContainsFunc(b.Model.Ordered(), func(order string) bool { return !strings.HasSuffix(order, "led") }) {
			b.Errorf("the check gave the orders %v", b.Model.Ordered())
		}
	})
}

func TestAccessNamesWhatAReleaseLacks(t *testing.T) {
	t.Parallel()
	wantAccess := func(b *minertest.Bench, m *control.Miner, status control.AccessStatus, words string) {
		b.Helper()
		if got := m.CheckAccess(b.Ctx); got.Status != status || !strings.Contains(got.Note, words) {
			b.Errorf("got %+v, want %q with %q", got, status, words)
		}
	}
	minertest.OnBench(t, parse.AxeOS, false, func(b *minertest.Bench) {
		b.Model.Release = "2.13.1"
		wantAccess(b, b.Miner(), control.Unsupported, "2.14")
	})
	minertest.OnBench(t, parse.Antminer, false, func(b *minertest.Bench) {
		b.Plug(minertest.FirstAddr, withWeb{b.Model, "get_miner_conf.cgi", 200, `{"pools":[],"bitmain-freq":"550"}`})
		wantAccess(b, b.Miner(), control.Unsupported, "no work mode")
	})
	minertest.OnBench(t, parse.Braiins, false, func(b *minertest.Bench) {
		m := speak(b, emulate.BraiinsGraphQL)
		wantAccess(b, m, control.Confirmed, "")
		wantAccess(b, control.NewMiner(m.Host, m.Ports, m.Identity, control.Login{Password: "wrong"}), control.LoginRefused, "Unauthorized")
		b.Plug(minertest.FirstAddr, withWeb{b.Model, "/graphql", 404, ""})
		wantAccess(b, m, control.SleepOnly, "25.07")
		if _, err := m.Apply(b.Ctx, control.Sleep(), control.Watch{}); err != nil {
			b.Errorf("sleep without GraphQL: %v", err)
		}
	})
}

func TestAPasswordIsReadWhole(t *testing.T) {
	for written, want := range map[string]string{
		"Hall#7x": "Hall#7x", "a#b # a comment": "a#b", `"#two words"`: "#two words", `'a"b' #c`: `a"b`, "it's\r": "it's", `"a"b`: `"a"b`,
		"#first": "", `""`: "", "two words": "",
	} {
		logins, err := control.ParseLogins("\ufeff# The hall\rantminer root " + written)
		switch {
		case want == "" && workload.KindOf(err) != workload.Invalid:
			t.Errorf("%s: got %v, %v, want Invalid", written, logins, err)
		case want != "" && (err != nil || logins[0].Login.Password != want):
			t.Errorf("%s: got %v, %v, want %q", written, logins, err, want)
		}
	}
}

// poolForms is an Avalon that counts the parameters of each `ascset setpool`.
type poolForms struct {
	*emulate.Model
	lengths []int
}

func (m *poolForms) RPC() func([]byte) []byte {
	return func(request []byte) []byte {
		if _, parameters, found := strings.Cut(string(request), "0,setpool,"); found {
			m.lengths = append(m.lengths, 1+strings.Count(parameters, ","))
		}
		return m.Model.RPC()(request)
	}
}

func TestAnAvalonsModelChoosesTheFormOfItsPools(t *testing.T) {
	t.Parallel()
	const plain, withSlot = 5, 6 // These are the numbers of parameters.
	for _, c := range []struct {
		model    string
		dialect  emulate.Dialect
		password string
		want     []int
	}{
		{"AvalonMiner 1346-116", emulate.AvalonA13, "secret", []int{withSlot, withSlot, withSlot}},
		{"AvalonMiner 1346-116", emulate.AvalonA13, "wrong", []int{withSlot}},
		{"AvalonMiner 1166", emulate.AvalonA10, "secret", []int{withSlot, plain}},
		{"AvalonMiner 1066", emulate.AvalonA10, "secret", []int{plain}},
		{"AvalonMiner 1066", emulate.AvalonSlots, "secret", []int{plain, withSlot, withSlot, withSlot}},
	} {
		minertest.OnBench(t, parse.Avalon, false, func(b *minertest.Bench) {
			b.Model.Name = c.model
			m, machine := speak(b, c.dialect), &poolForms{Model: b.Model}
			m.Login.Password = c.password
			b.Plug(minertest.FirstAddr, machine)
			_, err := m.Apply(b.Ctx, control.Order{Pools: minertest.OurPools}, control.Watch{})
			isWrong := c.password == "wrong"
			expect.Equal(b.T, c.model+": the forms, a failure, and a refused login",
				[]any{machine.lengths, err != nil, control.IsLoginError(control.MarkLoginError(err))}, []any{c.want, isWrong, isWrong})
		})
	}
}
