package grid

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/connect/gridtest"
	"github.com/sluice-project/sluice/scheduler/connect/openadr"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/part"
	"github.com/sluice-project/sluice/workload"
)

// shed returns an event with one interval of ten minutes for each level.
func shed(id string, start workload.Instant, more string, levels ...int) string {
	var intervals []string
	for i, level := range levels {
		intervals = append(intervals, fmt.Sprintf(`{"id": %d, "payloads": [{"type": "SIMPLE", "values": [%d]}]}`, i, level))
	}
	return fmt.Sprintf(`{"id": %q, "programID": "44", %s "intervalPeriod": {"start": %q, "duration": "PT10M"}, "intervals": [%s]}`,
		id, more, start.Time().Format(time.RFC3339Nano), strings.Join(intervals, ","))
}

// idleWorld is a world whose loops do not run, so that a test polls by hand.
func idleWorld(t *testing.T) *world {
	w := &world{t: t, state: state.New()}
	w.Service = New(part.Env{Clock: part.NewClock(part.Wall(), 1), Logger: slog.New(slog.DiscardHandler)}, w, w, nil)
	w.do(state.Command{Raise: &state.SchemaRaised{To: state.SchemaVersion}})
	w.policy("{kind: Tenant, name: t}")
	return w
}

// newVEN returns what a new leader follows a VTN with.
func (w *world) newVEN(signal config.Signal, url string) *VEN {
	signal.Site, signal.OpenADR = "north", &config.OpenADR{URL: url, Program: "44", Levels: []int64{800, 300}}
	return w.NewVEN("vtn", &signal)
}

func TestOrdersKeepTheTimesOfTheContract(t *testing.T) {
	t.Parallel()
	minute := func(n int) workload.Instant { return workload.Instant(1_800_000_000_000 + n*60_000) }
	modified := func(n int) string {
		return fmt.Sprintf(`"modificationDateTime": %q,`, minute(n).Time().Format(time.RFC3339))
	}
	type poll struct {
		at        int
		newLeader bool
		events    []string
		want      string // It lists the standing orders.
	}
	three, pause := shed("a", minute(0), modified(-60), 1, 2, 1), shed("b", minute(10), `"priority": 0,`, 0)
	long := shed("a", minute(0), "", 1, 1, 1)
	for name, polls := range map[string][]poll{
		"steps stay until the event is over": {
			{5, false, []string{three}, "a 0-10 800, a 10-20 300, a 20-30 800"},
			{25, true, []string{three}, "a 0-10 800, a 10-20 300, a 20-30 800"},
			{30, false, []string{three}, ""},
			{31, true, []string{three}, ""}},
		"an event that is over is committed once": {
			{40, false, []string{three}, "a 0-10 800, a 10-20 300, a 20-30 800"},
			{41, false, []string{three}, ""},
			{42, false, []string{three}, ""}},
		"a late change counts from its own time": {
			{5, false, []string{three}, "a 0-10 800, a 10-20 300, a 20-30 800"},
			{35, true, []string{shed("a", minute(0), modified(15), 2, 2, 2, 1)}, "a 0-10 800, a 10-30 300, a 30-40 800"}},
		"an early end shortens the order": {
			{5, false, []string{long}, "a 0-30 800"},
			{12, false, []string{shed("a", minute(0), modified(11), 1)}, "a 0-10 800"}},
		"a late change without limits ends the order then": {
			{5, false, []string{long}, "a 0-30 800"},
			{20, false, []string{shed("a", minute(0), modified(11), 0)}, "a 0-11 800"},
			{21, false, []string{shed("a", minute(0), modified(11), 0)}, ""}},
		"a hole stays when the VTN forgets its cause": {
			{5, false, []string{long, pause}, "a 0-10 800, a 20-30 800"},
			{25, true, []string{long}, "a 0-10 800, a 20-30 800"}},
		"a cancellation ends the hole then": {
			{5, false, []string{long, pause}, "a 0-10 800, a 20-30 800"},
			{15, false, []string{long}, "a 0-10 800, a 15-30 800"},
			{16, false, []string{long}, "a 0-10 800, a 15-30 800"}},
		"an outranked event begins at the cancellation": {
			{12, false, []string{shed("a", minute(10), "", 1), pause}, ""},
			{15, false, []string{shed("a", minute(10), "", 1)}, "a 15-20 800"}},
	} {
		w := idleWorld(t)
		v := w.newVEN(config.Signal{}, "")
		for _, p := range polls {
			if p.newLeader {
				v = w.newVEN(config.Signal{}, "")
			}
			var events []openadr.Event
			if err := json.Unmarshal([]byte("["+strings.Join(p.events, ",")+"]"), &events); err != nil {
				t.Fatal(err)
			}
			plan := v.planner.plan(w.View().Orders, events, minute(p.at), true)
			w.syncOrders(t.Context(), v.name, plan.want, func(o state.Order) bool { return plan.stay[o.Name] }, "over")
			var got []string
			for d := range w.View().Policy.OfKind(config.KindOverride) {
				o := d.Override
				got = append(got, fmt.Sprintf("%s %d-%d %d", o.Event.ID, (o.From-minute(0))/60_000, (o.Until-minute(0))/60_000, o.Power.To))
				if _, err := config.Parse("order", config.Render(d)); err != nil {
					t.Errorf("%s: the order does not read back: %v", name, err)
				}
			}
			if text := strings.Join(got, ", "); text != p.want {
				t.Errorf("%s, minute %d:\n got %s\nwant %s", name, p.at, text, p.want)
			}
		}
	}
}

// An event passes while the VTN is down. It gets its order and, despite a change of leader, one report.
func TestAMissedEventIsRecordedAndReportedOnce(t *testing.T) {
	t.Parallel()
	w, vtn, start := idleWorld(t), gridtest.NewVTN(t), part.Wall()-workload.HourMillis
	w.secret(gridtest.Password)
	w.ReportFrom(func(_ context.Context, p state.Place, from, until workload.Instant) ([]state.Span, error) {
		millis := int64(until - from)
		return []state.Span{{Place: p, From: from, Millis: millis, WattMillis: 6000 * millis}}, nil
	})
	signal := config.Signal{User: gridtest.User, Secret: "key"}
	v := w.newVEN(signal, vtn.URL)
	for _, down := range []bool{false, true} {
		vtn.Fail(down)
		if err := v.poll(t.Context()); (err != nil) != down {
			t.Fatalf("down is %t: %v", down, err)
		}
	}
	vtn.SetPast(shed("missed", start, `"reportDescriptors": [{"payloadType": "USAGE"}],`, 2))
	vtn.Set(shed("next", start+2*workload.HourMillis, `"reportDescriptors": [{"payloadType": "BASELINE"}],`, 0))
	vtn.Fail(false)
	for _, leader := range []*VEN{v, v, w.newVEN(signal, vtn.URL)} {
		if err := leader.poll(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	want := []string{"added: OpenADR event missed of program 44: SIMPLE 2", "removed: its event is over, changed or cancelled"}
	if got := w.audited("signal/vtn"); !slices.Equal(got, want) {
		t.Errorf("the audit has %q, want %q", got, want)
	}
	if got := vtn.Reports(); len(got) != 1 || !strings.Contains(got[0], `{"type":"USAGE","values":[1]}`) {
		t.Errorf("got the reports %s, want one of 1 kWh", got)
	}
	if got := w.Faults(); len(got) != 1 || got[0].GetFeed() != "signal/vtn/reports" {
		t.Errorf("got the faults %v, want one of the reports", got)
	}
}

// selfSigned returns a certificate for loopback in PEM, with its key.
func selfSigned(t *testing.T, until time.Time) []byte {
	public, private, err := ed25519.GenerateKey(nil)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{NotBefore: until.Add(-48 * time.Hour), NotAfter: until, IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}}
	certificate, err := x509.CreateCertificate(rand.Reader, template, template, public, private)
	if err != nil {
		t.Fatal(err)
	}
	key, err := x509.MarshalPKCS8PrivateKey(private)
	if err != nil {
		t.Fatal(err)
	}
	return append(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate}), pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})...)
}

func TestAClientCertificateIsShown(t *testing.T) {
	t.Parallel()
	good, ca, trusted := selfSigned(t, time.Now().Add(time.Hour)), filepath.Join(t.TempDir(), "ca.pem"), x509.NewCertPool()
	pair, err := tls.X509KeyPair(good, good)
	if err == nil {
		err = os.WriteFile(ca, good, 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	trusted.AddCert(pair.Leaf)
	vtn := gridtest.NewTLSVTN(t, &tls.Config{Certificates: []tls.Certificate{pair}, ClientAuth: tls.RequireAndVerifyClientCert, ClientCAs: trusted})
	w := idleWorld(t)
	v := w.newVEN(config.Signal{CA: ca, Certificate: "key"}, vtn.URL)
	for _, step := range []struct {
		name, secret string
		want         workload.Kind
	}{
		{"no certificate", "a password", workload.Invalid},
		{"an expired one", string(selfSigned(t, time.Now().Add(-time.Hour))), workload.Invalid},
		{"a stranger's", string(selfSigned(t, time.Now().Add(time.Hour))), workload.Unavailable},
		{"the right one, after which the VTN misses only the token", string(good), workload.Denied},
	} {
		w.secret(step.secret)
		if err := v.poll(t.Context()); workload.KindOf(err) != step.want {
			t.Errorf("%s: got %v, want the kind %v", step.name, err, step.want)
		}
	}
}
