package authority

import (
	"context"
	"slices"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/workload"

	"google.golang.org/grpc"

	"google.golang.org/grpc/credentials"
)

// Renew gives this server a new certificate, and a new key that signs plans.
func (s *Service) Renew(ctx context.Context, now time.Time) error {
	s.renewing.Lock()
	defer s.renewing.Unlock()
	if err := s.group.CheckClock(ctx); err != nil {
		return err
	}
	if err := s.keys.renewCertificate(ctx, now, s.certificateFor); err != nil {
		return err
	}
	return s.keys.renewPlanKey(ctx, now, s.planCertificateFor)
}

// renewalPoll is how often the certificates are looked at, as the clock may be set at any time.
const renewalPoll = 2 * time.Second

// maxRenewalPause bounds the pause after a failed renewal.
const maxRenewalPause = 20 * time.Second

// renewCertificates renews the certificate and the plan key when they are due. A certificate with other
// names than the server's and the cluster's is renewed at once.
func (s *Service) renewCertificates(ctx context.Context) error {
	var due bool
	var checked []string // An older server may sign other names, so each list is asked for only once.
	for pause := time.Second; ; {
		if hosts := s.keys.hosts(); !slices.Equal(hosts, checked) {
			due = due || !slices.Equal(hosts, namesIn(s.keys.cred.Leaf()))
			checked = hosts
		}
		wait := renewalPoll
		revoked := s.keys.ca.HoldsKey() && s.group.NeedsCertificate()
		if now := time.Now(); due || revoked || identity.Due(s.keys.cred.Leaf(), now) || s.keys.PlanKey().Due(now) {
			err := s.Renew(ctx, now)
			if due = err != nil; due {
				s.Logger.Warn("this server's certificate was not renewed; trying again", "valid until", s.keys.cred.Leaf().NotAfter, "err", err)
				wait, pause = pause, min(2*pause, maxRenewalPause)
			} else {
				s.Logger.Info("certificate renewed", "valid until", s.keys.cred.Leaf().NotAfter)
				pause = time.Second
			}
			if revoked {
				s.group.Reconnect()
			}
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-s.namesChanged:
		case <-time.After(wait):
		}
	}
}

// certificateFor signs a request of this server, or has it signed.
func (s *Service) certificateFor(ctx context.Context, csr []byte, now time.Time) ([]byte, error) {
	if s.keys.ca.HoldsKey() {
		return s.keys.signServer(ctx, csr, now)
	}
	r := &sluicev1.EnrollRequest{Csr: csr, Name: s.Self, Hosts: s.keys.hosts()}
	if s.keys.cred.Valid(now) {
		resp, err := s.certify(ctx, r)
		return resp.GetCertificate(), err
	}
	// No server accepts the certificate, so this server proves itself by its key, as nodes do.
	var err error
	if r.Expired, r.Proof, err = s.keys.cred.SignRequest(csr); err != nil {
		return nil, err
	}
	err = workload.Errorf(workload.Unavailable, "no other server is known")
	for _, addr := range s.group.Others() {
		var resp *sluicev1.EnrollResponse
		if resp, err = enrollAt(ctx, addr, grpc.WithTransportCredentials(credentials.NewTLS(identity.ClientTLS(s.keys.trust))), r); err == nil {
			return resp.Certificate, nil
		}
	}
	return nil, err
}

// planCertificateFor does the same for the key that signs plans.
func (s *Service) planCertificateFor(ctx context.Context, csr []byte, now time.Time) ([]byte, error) {
	if s.keys.ca.HoldsKey() {
		return s.keys.signPlans(ctx, csr, now)
	}
	resp, err := s.certify(ctx, &sluicev1.EnrollRequest{PlanCsr: csr, Name: s.Self})
	return resp.GetPlanCertificate(), err
}
