package authority

import (
	"bytes"
	"context"
	"crypto/x509"
	"encoding/pem"
	"slices"
	"strings"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// The authority is replaced without downtime. First all machines trust the next one beside the old
// one. Then the next one issues, and the old one is dropped once none of its certificates is in
// use. Servers read each step from the log, and nodes learn it through their heartbeats.

const (
	authorityEvery = time.Second
	authoritySeal  = "authority/next" // The next authority's key is sealed under this name.
)

func (s *Service) reconcileAuthority(ctx context.Context) error {
	tick := time.NewTicker(authorityEvery)
	defer tick.Stop()
	var done state.Authority
	for {
		if a := s.group.View().Authority; a.Step != done.Step || !bytes.Equal(a.CA, done.CA) {
			if err := s.followAuthority(ctx, a); err != nil {
				s.Logger.Error("this server does not follow the authority yet", "step", a.Step, "err", err)
			} else {
				done = a
			}
		}
		if err := s.reconcileKey(ctx, s.group.View().Authority.Keepers); err != nil && workload.KindOf(err) != workload.Unavailable {
			s.Logger.Error("the authority's key has not reached its chosen servers yet", "err", err)
		}
		if done.Step == state.AuthorityUsed && s.group.Leads() && len(s.laggingMachines(ctx)) == 0 {
			if _, _, err := s.group.Propose(ctx, state.Command{Actor: "scheduler", Authority: &state.AuthorityChanged{Step: state.AuthorityDropped}}); err != nil {
				s.Logger.Warn("cannot remove the old certificate authority yet", "err", err)
			}
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-tick.C:
		}
	}
}

// followAuthority brings this server to the step that the log names. It is idempotent.
func (s *Service) followAuthority(ctx context.Context, a state.Authority) error {
	if a.Step == "" { // The authority was never replaced.
		return nil
	}
	next, err := x509.ParseCertificate(a.CA)
	if err != nil {
		return err
	}
	from, err := x509.ParseCertificate(a.From)
	if err != nil {
		return err
	}
	if a.Step == state.AuthorityTrusted {
		return s.keys.ca.Follow(from, nil, next)
	}
	before := s.keys.trust.Wanted()
	var key []byte
	if s.keys.ca.HoldsKey() {
		by, err := s.holdersKey()
		if err == nil {
			key, err = by.Open(authoritySeal, a.Key)
		}
		if err != nil {
			return err
		}
	}
	beside := []*x509.Certificate{from}
	if a.Step == state.AuthorityDropped {
		beside = nil
		if len(s.keys.trust.Authorities()) > 1 { // Otherwise it was dropped before a restart.
			// A connection keeps the certificate with which it was opened, and the old authority's become
			// invalid. Nodes therefore reconnect with their current ones.
			s.nodes.EndAll(workload.Errorf(workload.Unavailable, "the cluster's certificate authority has changed: try again"))
		}
	}
	if err := s.keys.ca.Follow(next, key, beside...); err != nil {
		return err
	}
	now := time.Now()
	if err := s.keys.renewPlanKey(ctx, now, s.planCertificateFor); err != nil {
		return err
	}
	changed := !bytes.Equal(before, s.keys.trust.Wanted())
	if !bytes.Equal(s.keys.cred.Leaf().AuthorityKeyId, next.SubjectKeyId) {
		if err := s.keys.renewCertificate(ctx, now, s.certificateFor); err != nil {
			return err
		}
		if !bytes.Equal(s.keys.cred.Leaf().AuthorityKeyId, next.SubjectKeyId) {
			return workload.Errorf(workload.Unavailable, "the signing server has not switched to the new certificate authority yet")
		}
		changed = true
	}
	if !changed {
		return nil
	}
	s.Logger.Info("the authority was replaced", "step", a.Step)
	s.group.Reconnect() // Connections between servers also keep their old certificates.
	return nil
}

// laggingMachines lists the machines that have not reached this server's step. Only the leader
// knows the nodes' steps.
func (s *Service) laggingMachines(ctx context.Context) (who []string) {
	v := s.group.View()
	isNext := func(ca *x509.Certificate) bool { return bytes.Equal(ca.Raw, v.Authority.CA) }
	if v.Authority.Step != "" && !slices.ContainsFunc(s.keys.trust.Authorities(), isNext) { // All others would seem level with it.
		return []string{"server/" + s.Self}
	}
	wanted := s.keys.trust.Wanted()
	for _, m := range s.group.Servers() {
		if d := s.group.Ask(ctx, m); d == nil || !bytes.Equal(d.Trusts, wanted) {
			who = append(who, "server/"+m.ID)
		}
	}
	for _, id := range v.NodeIDs() {
		if !bytes.Equal(s.nodes.TrustDigest(id), wanted) {
			who = append(who, "node/"+string(id))
		}
	}
	return who
}

// Describe tells how the authority stands. Only the leader knows which nodes have followed.
func (s *Service) Describe(ctx context.Context) *sluicev1.Authority {
	a := s.group.View().Authority
	out := &sluicev1.Authority{Step: "none", Certificates: s.certificates(a), UntilMs: s.keys.trust.CA().NotAfter.UnixMilli(), SinceMs: int64(a.Since), Keepers: a.Keepers, Holders: s.holders(ctx)}
	if a.Step != "" {
		out.Step = string(a.Step)
		out.Waits = s.laggingMachines(ctx)
	}
	return out
}

// certificates returns the authorities that clients must trust, as PEM. This server may not have followed the log yet.
func (s *Service) certificates(a state.Authority) string {
	text := s.keys.trust.PEM()
	next := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: a.CA})
	if a.Step != "" && !bytes.Contains(text, next) {
		text = append(text, next...)
	}
	return string(text)
}

// Replace takes one of the two steps that a person decides on.
func (s *Service) Replace(ctx context.Context, req *sluicev1.ReplaceAuthorityRequest) (*sluicev1.Authority, error) {
	step := &state.AuthorityChanged{Step: state.AuthorityUsed}
	if !req.Switch {
		next, err := s.nextAuthority(ctx)
		if err != nil {
			return nil, err
		}
		step = &state.AuthorityChanged{Step: state.AuthorityTrusted, CA: next.Certificate, Key: next.Key, From: s.keys.trust.CA().Raw}
	} else if waits := s.laggingMachines(ctx); len(waits) > 0 && !req.Force && s.group.View().Authority.Step == state.AuthorityTrusted {
		return nil, workload.Errorf(workload.Conflict, "%d machines have not received the new certificate authority yet: %s", len(waits), shortList(waits)).
			Hint("wait for them, upgrade those that are old, remove those that are gone; --force leaves them behind, and they must enrol again")
	}
	if err := s.changeAuthority(ctx, step); err != nil {
		return nil, err
	}
	return s.Describe(ctx), nil
}

// shortList joins the first few names for a message.
func shortList(names []string) string {
	const shown = 5
	if len(names) > shown {
		return strings.Join(names[:shown], ", ") + " and others"
	}
	return strings.Join(names, ", ")
}
