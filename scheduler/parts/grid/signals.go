package grid

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"maps"
	"net/http"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/connect/feed"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/part"
	"github.com/sluice-project/sluice/workload"
)

const (
	// signalsEvery is how soon a change of a Signal counts, and retryEvery how soon a source that
	// failed is tried again.
	signalsEvery = 500 * time.Millisecond
	retryEvery   = 2 * time.Second
)

// signalLoop is the running loop of one Signal.
type signalLoop struct {
	doc  config.Document
	stop func() // It also waits for the loop to end.
}

// Lead connects to the source of each Signal during a term.
func (s *Service) Lead(ctx context.Context) error {
	loops := map[string]signalLoop{}
	defer func() {
		for _, l := range loops {
			l.stop()
		}
	}()
	for {
		v := s.log.View()
		for name, l := range loops {
			if d, there := v.Policy.Get(l.doc.Key()); !there || !d.Equal(l.doc) {
				l.stop()
				delete(loops, name)
			}
		}
		for d := range v.Policy.OfKind(config.KindSignal) {
			if _, runs := loops[d.Name]; !runs {
				loops[d.Name] = s.start(ctx, d)
			}
		}
		if !part.Wait(ctx, nil, signalsEvery) {
			return ctx.Err()
		}
	}
}

// withdrawOrphans takes back the orders of Signals that the policy no longer has.
func (s *Service) withdrawOrphans(ctx context.Context) {
	v := s.log.View()
	done := map[string]bool{}
	for _, o := range v.Orders {
		name, bySignal := strings.CutPrefix(o.Actor, config.SignalActor)
		if !bySignal || o.Override == nil || done[name] {
			continue
		}
		done[name] = true
		if _, exists := v.Policy.Get(config.Key{Kind: config.KindSignal, Name: name}); !exists {
			s.syncOrders(ctx, name, nil, nil, "its Signal was removed")
		}
	}
}

func (s *Service) start(ctx context.Context, d config.Document) signalLoop {
	ctx, cancel := context.WithCancel(ctx)
	done := make(chan struct{})
	go func() {
		defer close(done)
		defer s.setFault(d.Name, nil)
		switch {
		case d.Signal.Meter != nil:
			s.readMeter(ctx, d)
		case d.Signal.OpenADR != nil:
			s.followEvents(ctx, d.Name, d.Signal)
		}
	}()
	return signalLoop{d, func() { cancel(); <-done }}
}

// syncOrders makes want the orders of a signal. It withdraws the signal's other orders, unless stays keeps
// them. It commits only differences. After a failure, the caller's next pass tries again.
func (s *Service) syncOrders(ctx context.Context, signal string, want map[string]*config.Override, stays func(state.Order) bool, whyNot string) {
	v, actor := s.log.View(), config.SignalActor+signal
	put, back := orderChanges(v.Policy, v.Orders, signal, want, stays)
	// New orders come first, so that no moment is without a bound.
	for _, given := range []state.OrdersGiven{{Orders: put}, {Orders: back, Comment: whyNot}} {
		if len(given.Orders) == 0 {
			continue
		}
		if _, _, err := s.log.Propose(ctx, state.Command{Actor: actor, Orders: &given}); err != nil {
			if ctx.Err() == nil {
				s.Logger.Warn("cannot commit the orders of a grid signal", "signal", signal, "err", err)
			}
			return
		}
	}
}

// orderChanges returns the orders that a signal has to give and to withdraw.
func orderChanges(policy *config.Set, orders []state.Order, signal string, want map[string]*config.Override, stays func(state.Order) bool) (put, back []state.GivenOrder) {
	for _, name := range slices.Sorted(maps.Keys(want)) {
		d := config.Document{Kind: config.KindOverride, Name: name, Override: want[name]}
		if old, there := policy.Get(d.Key()); !there || !old.Equal(d) {
			put = append(put, state.GivenOrder{Name: name, Override: d.Override})
		}
	}
	for _, o := range orders {
		if o.Actor == config.SignalActor+signal && o.Override != nil && want[o.Name] == nil && (stays == nil || !stays(o)) {
			back = append(back, state.GivenOrder{Name: o.Name})
		}
	}
	return put, back
}

// password opens a signal's secret.
func (s *Service) password(signal *config.Signal) (string, error) {
	if signal.Secret == "" {
		return "", nil
	}
	value, err := part.PolicySecret(s.log.View(), s.keys, signal.Secret)
	return strings.TrimRight(string(value), "\r\n"), err
}

// transport returns a transport to a signal's source, with the restrictions that feeds have.
func (s *Service) transport(signal *config.Signal) (*http.Transport, error) {
	t := feed.Transport()
	t.TLSClientConfig = &tls.Config{MinVersion: tls.VersionTLS12}
	if signal.Certificate != "" {
		if _, err := s.clientCertificate(signal); err != nil {
			return nil, err
		}
		// Each handshake opens the secret anew, so that a renewed certificate counts without a restart.
		t.TLSClientConfig.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return s.clientCertificate(signal) }
	}
	if signal.CA == "" {
		return t, nil
	}
	t.TLSClientConfig.RootCAs = x509.NewCertPool()
	if info, err := os.Stat(signal.CA); err == nil && info.Mode().IsRegular() && info.Size() <= 1<<20 {
		if text, err := os.ReadFile(signal.CA); err == nil && t.TLSClientConfig.RootCAs.AppendCertsFromPEM(text) {
			return t, nil
		}
	}
	return nil, workload.Errorf(workload.Invalid, "ca: %s is not a readable file with certificates", signal.CA).Hint("copy the file to every server")
}

// clientCertificate opens the secret with a signal's certificate and key.
func (s *Service) clientCertificate(signal *config.Signal) (*tls.Certificate, error) {
	text, err := part.PolicySecret(s.log.View(), s.keys, signal.Certificate)
	if err != nil {
		return nil, err
	}
	const next = "cat cert.pem key.pem | sluice secret set %s --policy"
	pair, err := tls.X509KeyPair(text, text)
	if err != nil {
		return nil, workload.Errorf(workload.Invalid, "certificate: the secret %s must contain a PEM certificate and its unencrypted key", signal.Certificate).Hint(next, signal.Certificate)
	}
	if end := pair.Leaf.NotAfter; time.Now().After(end) {
		return nil, workload.Errorf(workload.Invalid, "certificate: the certificate in the secret %s expired on %s", signal.Certificate, end.UTC().Format(time.DateOnly)).Hint(next, signal.Certificate)
	}
	return &pair, nil
}

// setFault records why a signal cannot be followed. A nil error clears the fault.
func (s *Service) setFault(signal string, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	old := s.faults[signal]
	if err == nil {
		delete(s.faults, signal)
		return
	}
	text := part.Clip(err.Error())
	if old.GetText() != text {
		s.Logger.Warn("cannot follow a grid signal", "signal", signal, "err", text)
	}
	s.faults[signal] = &sluicev1.FeedFault{Feed: config.SignalActor + signal, Text: text, Next: cmp.Or(workload.NextOf(err), "sluice policy get Signal/"+signal),
		SinceMs: cmp.Or(old.GetSinceMs(), time.Now().UnixMilli())}
}

// Faults lists the signals that this server cannot follow, in no order and in the form of feed faults.
func (s *Service) Faults() []*sluicev1.FeedFault {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Collect(maps.Values(s.faults))
}

// capOrder returns an order that caps the draw of a signal's site.
func capOrder(signal *config.Signal, watts int64, why string) *config.Override {
	return &config.Override{Scope: &config.Scope{Site: signal.Site}, Power: &config.PowerTo{To: watts}, Reason: why}
}
