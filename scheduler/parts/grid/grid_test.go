package grid

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/auth/seal"
	"github.com/sluice-project/sluice/scheduler/connect/gridtest"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/part"
	"github.com/sluice-project/sluice/scheduler/report/audit"
	"github.com/sluice-project/sluice/scheduler/report/proof"
	"github.com/sluice-project/sluice/test/wait"
	"github.com/sluice-project/sluice/workload"
)

// world is a leader with the real state behind it, whose devices draw 6 kW.
type world struct {
	samples atomic.Int64 // It counts how often the recorder has taken the draw.

	*Service
	t *testing.T

	mu      sync.Mutex
	state   *state.State
	changes []audit.Entry
	spans   []state.Span
}

func (w *world) Seal() seal.Key           { return seal.NewKey([]byte("the root of a test")) }
func (w *world) Changed() <-chan struct{} { return nil }

func (w *world) View() *state.View {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.state.View()
}

func (w *world) Propose(_ context.Context, c state.Command) (uint64, state.Result, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	c.At, c.Wall = part.Wall(), part.Wall()
	tell := audit.Watch(w.state, c)
	r := w.state.Apply(w.state.Index+1, c)
	w.changes = append(w.changes, tell(r)...)
	if c.Metered != nil {
		w.spans = append(w.spans, c.Metered.Spans...)
	}
	return w.state.Index, r, r.Err()
}

func (w *world) do(c state.Command) {
	w.t.Helper()
	if _, _, err := w.Propose(w.t.Context(), c); err != nil {
		w.t.Fatal(err)
	}
}

func (w *world) policy(signals string) {
	w.t.Helper()
	docs, err := config.Parse("test", []byte("{kind: Site, name: north, zone: UTC, power: {cap: 1MW, halls: [{name: a, cap: 20kW}, {name: b}], transformers: [{name: t1, feeds: [a, b]}]}}\n---\n"+signals))
	if err != nil {
		w.t.Fatal(err)
	}
	w.do(state.Command{Policy: &state.PolicyChanged{Revision: w.View().Revision + 1, Documents: config.NewSet(docs...)}})
}

func (w *world) secret(value string) {
	w.t.Helper()
	sealed, err := w.Seal().Seal(state.Secret{Name: "key"}.Key(), []byte(value))
	if err != nil {
		w.t.Fatal(err)
	}
	w.do(state.Command{Secret: &state.SecretChanged{Name: "key", Policy: true, Sealed: sealed}})
}

func newWorld(t *testing.T, signals string) *world {
	w := &world{t: t, state: state.New()}
	w.Service = New(part.Env{Clock: part.NewClock(part.Wall(), 1), Logger: slog.New(slog.DiscardHandler)}, w, w, func(*state.View, workload.Instant) []proof.Sample {
		w.samples.Add(1)
		return []proof.Sample{{Place: state.Place{Site: "north"}, Watts: 6000}, {Place: state.Place{Site: "north", Hall: "a"}, Watts: 2000},
			{Place: state.Place{Site: "north", Group: "transformer t1"}, Watts: 5000}}
	})
	w.do(state.Command{Raise: &state.SchemaRaised{To: state.SchemaVersion}})
	w.policy(signals)
	done := make(chan error)
	go func() { done <- w.Lead(t.Context()) }()
	t.Cleanup(func() { <-done })
	// A sample from before a meter opens is no estimate, and would share its span with the estimates.
	w.await("the meters are open", w.metersOpen)
	go func() { done <- part.Run(t.Context(), w.RecordDraw().Repeat, part.Pass(w.ControlMeters).Repeat) }()
	t.Cleanup(func() { <-done })
	return w
}

func (w *world) metersOpen() bool {
	policy := w.View().Policy
	w.Service.mu.Lock()
	defer w.Service.mu.Unlock()
	for d := range policy.OfKind(config.KindSignal) {
		if d.Signal.Meter != nil && w.meters[d.Name] == nil {
			return false
		}
	}
	return true
}

func (w *world) await(what string, ok func() bool) {
	w.t.Helper()
	wait.Until(w.t, what, func() (bool, string) {
		return ok(), fmt.Sprintf("the cap is %d W, faults: %v", w.cap(), w.Faults())
	})
}

func (w *world) cap() int64 {
	limit, _ := w.View().Policy.SiteCap("north", part.Wall(), nil)
	return limit
}

func (w *world) fails(text string) bool {
	faults := w.Faults()
	return len(faults) == 1 && strings.Contains(faults[0].GetText(), text)
}

// audited lists what a signal did.
func (w *world) audited(actor string) (out []string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, e := range w.changes {
		if e.Actor == actor {
			out = append(out, e.What+": "+e.Why)
		}
	}
	return out
}

func TestEventsBecomeOrders(t *testing.T) {
	t.Parallel()
	vtn, start := gridtest.NewVTN(t), time.Now().Format(time.RFC3339)
	event := func(value string) string {
		return fmt.Sprintf(`{"id": "e1", "programID": "44", "eventName": "peak", "intervalPeriod": {"start": %q, "duration": "PT1H"},
			"intervals": [{"id": 0, "payloads": [{"type": "IMPORT_CAPACITY_LIMIT", "values": [%s]}]}]}`, start, value)
	}
	vtn.Set(event("400"))
	w := newWorld(t, fmt.Sprintf(`{kind: Signal, name: vtn, site: north, user: ven, secret: key, openadr: {url: %q, program: "44", every: 1s}}`, vtn.URL))
	w.await("the missing secret is told", func() bool { return w.fails("no secret key") })
	w.secret(gridtest.Password + "\n")
	w.await("the event bounds the site", func() bool { return w.cap() == 400_000 })
	vtn.Set(event("250"))
	w.await("the change follows", func() bool { return w.cap() == 250_000 })

	vtn.Fail(true)
	w.await("the outage is told", func() bool { return w.fails("500") })
	vtn.Set(event(`"much"`))
	vtn.Fail(false)
	w.await("the bad value is told", func() bool { return w.fails("much") })
	if w.cap() != 250_000 {
		t.Errorf("a VTN that cannot be read has changed the cap to %d W", w.cap())
	}
	vtn.Set()
	w.await("the cancellation follows", func() bool { return w.cap() == 1_000_000 && len(w.Faults()) == 0 })
	want := []string{"added: OpenADR event e1 (peak) of program 44: IMPORT_CAPACITY_LIMIT 400 KW", "changed: OpenADR event e1 (peak) of program 44: IMPORT_CAPACITY_LIMIT 250 KW",
		"removed: its event is over, changed or cancelled"}
	if got := w.audited("signal/vtn"); !slices.Equal(got, want) {
		t.Errorf("the audit has %q", got)
	}
}

func TestAMeterBoundsTheSite(t *testing.T) {
	t.Parallel()
	broker := gridtest.NewBroker(t)
	broker.Publish("grid", `{"kw": -90}`) // The broker retains this message, so its age is unknown.
	w := newWorld(t, fmt.Sprintf(`{kind: Signal, name: roof, site: north, user: ven, secret: key,
  meter: {broker: %q, topic: grid, path: $.kw, unit: kW, measures: import, import: 1kW, stale: 5s, delay: 1s, hold: 1s}}`, broker.URL))
	w.secret("mistyped")
	w.await("the refusal is told", func() bool { return w.fails("not Authorized") })
	w.secret(gridtest.Password)
	w.await("without a fresh reading only the import is left", func() bool { return w.cap() == 1000 && w.fails("no reading received") })
	sampled := w.samples.Load()
	w.await("the recorder meets the silence", func() bool { return w.samples.Load() >= sampled+3 })
	// 2 kW go out while devices draw 6: 8 kW are the site's own, and 1 may come from the grid.
	w.await("the surplus follows", func() bool { return broker.Publish("grid", `{"kw": -2}`) && w.cap() == 9000 })
	broker.Drop()
	w.await("it connects again, and a cloud follows", func() bool { return broker.Publish("grid", `{"kw": 4.5}`) && w.cap() == 2500 })
	sampled = w.samples.Load()
	w.await("the recorder takes that reading", func() bool { return broker.Publish("grid", `{"kw": 4.5}`) && w.samples.Load() >= sampled+2 })
	w.policy("{kind: Tenant, name: t}")
	w.await("the order goes with its Signal", func() bool { return w.cap() == 1_000_000 })
	got := w.audited("signal/roof")
	if !slices.Contains(got, "changed: the meter reads -2000 W from the grid, and 1000 W may come from the grid") || strings.Contains(fmt.Sprint(got), "-90000") {
		t.Errorf("the audit has %q", got)
	}
	w.await("the record has the meter's reading, and estimates where it was silent", func() bool {
		w.mu.Lock()
		defer w.mu.Unlock()
		return slices.ContainsFunc(w.spans, func(s state.Span) bool { return s.Source == state.FromMeter && s.High == 4500 }) &&
			slices.ContainsFunc(w.spans, func(s state.Span) bool { return s.Source == state.FromDevices && s.Estimated == 6000*s.Millis })
	})
}
