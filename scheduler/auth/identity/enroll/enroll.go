// Package enroll gets a node's certificate from the servers, and renews it.
package enroll

import (
	"context"
	"crypto/tls"
	"errors"
	"log/slog"
	"math/rand/v2"
	"os"
	"path/filepath"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/workload"
)

// Node returns the node's certificate from dir. A join token that is new to this node buys a new
// certificate, which readmits a revoked node. A certificate that expired while the node was off is
// renewed with its key.
func Node(ctx context.Context, servers []string, token, node, dir string) (*identity.Credential, error) {
	cred, err := identity.LoadCredential(dir)
	known := err == nil
	if !known && !errors.Is(err, os.ErrNotExist) && workload.KindOf(err) != workload.NotFound {
		return nil, err
	}
	if token == "" && !known {
		return nil, workload.Errorf(workload.Denied, "node %s has no certificate yet", node).
			Hint("run `sluice token node %s --invite`, then the `sluice node join` command that it prints; or set SLUICE_JOIN_TOKEN", node)
	}
	if token != "" {
		t, err := identity.ParseJoinToken(token)
		switch {
		case err != nil:
			return nil, err
		case !known:
			return enrollWithToken(ctx, servers, t, node, dir)
		case !seenToken(dir, t):
			short, cancel := context.WithTimeout(ctx, rejoinTimeout) // The node can fall back on its certificate.
			defer cancel()
			again, err := enrollWithToken(short, servers, t, node, dir)
			if err == nil {
				return again, nil
			}
			if workload.KindOf(err) == workload.Denied { // The token is used up, so it is not tried again.
				noteToken(dir, t)
			}
		}
	}
	return cred, renewExpired(ctx, servers, cred, node, dir)
}

// rejoinTimeout is how long a node that has a certificate waits for another.
const rejoinTimeout = 5 * time.Second

// tokenFile has the id of the newest join token that was tried here.
const tokenFile = "token"

func seenToken(dir string, t identity.JoinToken) bool {
	id, err := os.ReadFile(filepath.Join(dir, tokenFile))
	return err == nil && string(id) == t.ID
}

func noteToken(dir string, t identity.JoinToken) {
	if err := os.WriteFile(filepath.Join(dir, tokenFile), []byte(t.ID), 0o600); err != nil {
		slog.Warn("the join token will be tried again at the next start", "err", err)
	}
}

// enrollWithToken trades a join token for a certificate.
func enrollWithToken(ctx context.Context, servers []string, token identity.JoinToken, node, dir string) (*identity.Credential, error) {
	req, err := identity.ResumeRequest(dir)
	if err != nil {
		return nil, err
	}
	resp, err := askForCertificate(ctx, servers, identity.EnrollTLS(token.Pin), &sluicev1.EnrollRequest{Token: token.Text(), Csr: req.CSR, Name: node})
	if err != nil {
		return nil, err
	}
	trust, err := identity.ParseTrust(resp.Ca)
	if err != nil {
		return nil, err
	}
	if trust.Pin() != token.Pin {
		return nil, workload.Errorf(workload.Denied, "the server's certificate authority does not match the join token")
	}
	if err := trust.With(resp.Authorities...); err != nil {
		return nil, err
	}
	cred, err := req.Accept(trust, resp.Certificate)
	if err != nil {
		return nil, err
	}
	if err := cred.Save(dir); err != nil {
		return nil, err
	}
	noteToken(dir, token)
	return cred, nil
}

// renewExpired replaces an expired certificate. It retries until a server answers, because after an
// outage a node may start before the servers do.
func renewExpired(ctx context.Context, servers []string, cred *identity.Credential, node, dir string) error {
	for pause := time.Second; cred.Expired(time.Now()); pause = min(2*pause, time.Minute) {
		req, err := identity.NewRequest()
		if err != nil {
			return err
		}
		old, proof, err := cred.SignRequest(req.CSR)
		if err != nil {
			return err
		}
		resp, err := askForCertificate(ctx, servers, identity.ClientTLS(cred.Trust()), &sluicev1.EnrollRequest{Csr: req.CSR, Name: node, Expired: old, Proof: proof})
		if err == nil {
			if err = cred.Follow(req, resp.Certificate, resp.Ca, resp.Authorities...); err == nil {
				err = cred.Save(dir)
			}
			return err
		}
		if kind := workload.KindOf(err); kind != workload.Unavailable && kind != workload.NotLeader {
			return err
		}
		slog.Warn("this node's certificate has expired, and no server answers yet", "since", cred.Leaf().NotAfter, "err", err)
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(pause):
		}
	}
	return nil
}

// askForCertificate tries each server until one answers.
func askForCertificate(ctx context.Context, servers []string, conf *tls.Config, req *sluicev1.EnrollRequest) (*sluicev1.EnrollResponse, error) {
	err := error(workload.Errorf(workload.Invalid, "no server specified").Hint("give --servers host:port"))
	for _, addr := range servers {
		var conn *grpc.ClientConn
		if conn, err = grpc.NewClient("passthrough:///"+addr, wire.Route(addr), grpc.WithTransportCredentials(credentials.NewTLS(conf))); err != nil {
			continue
		}
		// The timeout is long, because many nodes ask at once in a mass start.
		call, cancel := context.WithTimeout(ctx, time.Minute)
		var resp *sluicev1.EnrollResponse
		resp, err = sluicev1.NewAgentServiceClient(conn).Enroll(call, req)
		cancel()
		conn.Close()
		if err == nil {
			return resp, nil
		}
		err = wire.FromStatus(err)
	}
	return nil, err
}

// earlyPause bounds the random delay of an early renewal, which a whole fleet is told to make at
// once.
const earlyPause = 5 * time.Second

const (
	renewalPoll = 30 * time.Second
	// futurePause lies between renewals of certificates that have not begun yet. If a new one has not
	// begun either, this node's clock is behind.
	futurePause = 10 * time.Minute
)

// awaitRenewal returns when a certificate is due. It polls the clock, because a machine that was
// off for long may start in the wrong year and get the right time later.
func awaitRenewal(ctx context.Context, due func() bool, early <-chan struct{}) error {
	tick := time.NewTicker(renewalPoll)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-tick.C:
			if due() {
				return nil
			}
		case <-early:
			select {
			case <-ctx.Done():
				return ctx.Err()
			case <-time.After(rand.N(earlyPause)):
				return nil
			}
		}
	}
}

// Renew replaces the node's certificate when two thirds of its life are over, if it has not
// begun yet, or early where the cluster has another authority.
func Renew(ctx context.Context, cred *identity.Credential, early <-chan struct{}, servers func() []string, node, dir string, log *slog.Logger) error {
	var renewed time.Time
	due := func() bool {
		now := time.Now()
		return identity.Due(cred.Leaf(), now) && (now.After(cred.Leaf().NotBefore) || now.Sub(renewed) > futurePause)
	}
	for {
		if err := awaitRenewal(ctx, due, early); err != nil {
			return err
		}
		if cred.Expired(time.Now()) { // No server has answered for days.
			if err := renewExpired(ctx, servers(), cred, node, dir); err != nil {
				log.Error("this node's certificate has run out", "err", err, "next", workload.NextOf(err))
			}
			continue
		}
		req, err := identity.NewRequest()
		if err != nil {
			return err
		}
		// The server may forward the request to another one, which needs the proof.
		old, proof, err := cred.SignRequest(req.CSR)
		if err != nil {
			return err
		}
		conf := identity.AgentTLS(cred)
		if !cred.Valid(time.Now()) { // A server would end the handshake at this certificate.
			conf = identity.ClientTLS(cred.Trust())
		}
		resp, err := askForCertificate(ctx, servers(), conf, &sluicev1.EnrollRequest{Csr: req.CSR, Name: node, Expired: old, Proof: proof})
		if err == nil {
			err = cred.Follow(req, resp.Certificate, resp.Ca, resp.Authorities...)
		}
		if err == nil {
			renewed, err = time.Now(), cred.Save(dir)
		}
		if err != nil {
			log.Warn("the certificate was not renewed", "until", cred.Leaf().NotAfter, "err", err)
		}
	}
}
