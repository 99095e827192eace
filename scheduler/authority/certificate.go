package authority

import (
	"context"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/identity"
	"github.com/sluice-project/sluice/workload"

	"google.golang.org/grpc"

	"google.golang.org/grpc/credentials"
)

// Renew gives this server a new certificate, and a new key that signs plans.
func (s *Service) Renew(ctx context.Context, now time.Time) error {
	if err := s.keys.takeCertificate(ctx, now, s.certificateFor); err != nil {
		return err
	}
	return s.keys.takePlanKey(ctx, now, s.planCertificateFor)
}

// keepCertificate renews both in good time for as long as the
// server runs. One that lacks a name of the server is renewed at once: who joined without the
// authority's key got it before the server knew its names.
func (s *Service) keepCertificate(ctx context.Context) error {
	due := !s.keys.cred.Names(s.keys.hosts())
	for pause := time.Second; ; {
		wait := time.Minute // not until it is due: the clock may be set meanwhile
		if now := time.Now(); due || now.After(identity.RenewAfter(s.keys.cred.Leaf())) {
			err := s.Renew(ctx, now)
			if due = err != nil; due {
				s.Logger.Warn("this server's certificate was not renewed; trying again", "valid until", s.keys.cred.Leaf().NotAfter, "err", err)
				wait, pause = pause, min(2*pause, time.Minute)
			} else {
				s.Logger.Info("certificate renewed", "valid until", s.keys.cred.Leaf().NotAfter)
				pause = time.Second
			}
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(wait):
		}
	}
}

// certificateFor signs a request of this server, or has it signed.
func (s *Service) certificateFor(ctx context.Context, csr []byte, now time.Time) ([]byte, error) {
	if s.keys.ca.Holds() {
		return s.keys.signServer(ctx, csr, now)
	}
	r := &sluicev1.EnrollRequest{Csr: csr, Name: s.Self, Hosts: s.keys.hosts()}
	if !s.keys.cred.Expired(now) {
		resp, err := s.certify(ctx, r)
		return resp.GetCertificate(), err
	}
	// Nobody takes the old one any more: it comes back as nodes do, by its key.
	var err error
	if r.Expired, r.Proof, err = s.keys.cred.Vouch(csr); err != nil {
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
	if s.keys.ca.Holds() {
		return s.keys.signPlans(ctx, csr, now)
	}
	resp, err := s.certify(ctx, &sluicev1.EnrollRequest{PlanCsr: csr, Name: s.Self})
	return resp.GetPlanCertificate(), err
}
