package authority

import (
	"context"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/workload"
)

// fetchTimeout bounds the wait for one server.
const fetchTimeout = 20 * time.Second

// Fetch trades a join token for the cluster's authority, which certifies nodes and decrypts their
// secrets. If only some servers hold its key, this server gets the derived keys and its own
// certificates instead. A token admits one server, so the request stays in the directory own until
// it is answered.
func Fetch(id string, servers []string, joinToken, own, dir string) (*identity.CA, error) {
	token, err := identity.ParseJoinToken(joinToken)
	if err != nil {
		return nil, err
	}
	req, err := identity.ResumeRequest(own) // The answer to an earlier start may have been lost.
	if err != nil {
		return nil, err
	}
	plans, err := identity.NewPlanRequest()
	if err != nil {
		return nil, err
	}
	err = workload.Errorf(workload.Invalid, "--join-token requires --join").Hint("give the address of a running server with --join")
	for _, addr := range servers {
		var resp *sluicev1.EnrollResponse
		if resp, err = enrollAt(context.Background(), addr, grpc.WithTransportCredentials(credentials.NewTLS(identity.EnrollTLS(token.Pin))),
			&sluicev1.EnrollRequest{Token: token.Text(), Csr: req.CSR, Name: id, PlanCsr: plans.CSR}); err != nil {
			continue
		}
		trust, err := identity.ParseTrust(resp.Ca)
		switch {
		case err != nil:
			return nil, err
		case trust.Pin() != token.Pin:
			return nil, workload.Errorf(workload.Denied, "%s presented a certificate authority that does not match the join token", addr)
		case len(resp.CaKey) == 0:
			return nil, workload.Errorf(workload.Denied, "the join token is for a node, or %s is too old to accept server join tokens", addr).Hint("sluice token server %s", id)
		}
		ca, err := identity.KeepCA(dir, trust, resp.CaKey)
		if err == nil && !ca.HoldsKey() {
			err = saveCertificates(ca, req, plans, resp, own, dir)
		}
		if err != nil {
			return nil, err
		}
		return ca, noteBegun(dir) // --bootstrap must not create a second cluster with this authority.
	}
	return nil, err
}

// saveCertificates stores the certificates that a server without the key cannot issue to itself.
func saveCertificates(ca *identity.CA, req *identity.Request, plans *identity.PlanRequest, resp *sluicev1.EnrollResponse, own, dir string) error {
	key, err := plans.Accept(ca.Trust, resp.PlanCertificate, time.Now())
	if err == nil {
		err = key.Save(dir)
	}
	if err != nil {
		return err
	}
	cred, err := req.Accept(ca.Trust, resp.Certificate)
	if err != nil {
		return err
	}
	return cred.Save(own)
}

func enrollAt(ctx context.Context, addr string, creds grpc.DialOption, req *sluicev1.EnrollRequest) (*sluicev1.EnrollResponse, error) {
	conn, err := grpc.NewClient(addr, creds)
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	ctx, cancel := context.WithTimeout(ctx, fetchTimeout)
	defer cancel()
	resp, err := sluicev1.NewAgentServiceClient(conn).Enroll(ctx, req)
	return resp, wire.FromStatus(err)
}

// EmbedsEtcd asks the token's cluster whether its servers embed etcd. It does not use the token up.
func EmbedsEtcd(ctx context.Context, servers []string, token identity.JoinToken) (embeds bool, err error) {
	for _, addr := range servers {
		if embeds, err = embedsEtcdAt(ctx, addr, token); workload.KindOf(err) != workload.Unavailable {
			break
		}
	}
	return embeds, err
}

func embedsEtcdAt(ctx context.Context, addr string, token identity.JoinToken) (bool, error) {
	conn, err := grpc.NewClient(addr, grpc.WithTransportCredentials(credentials.NewTLS(identity.EnrollTLS(token.Pin))))
	if err != nil {
		return false, err
	}
	defer conn.Close()
	ctx, cancel := context.WithTimeout(ctx, fetchTimeout)
	defer cancel()
	resp, err := sluicev1.NewPeerClient(conn).GetSetup(ctx, &sluicev1.GetSetupRequest{})
	if wire.IsUnknownMethod(err) { // Released servers share only a separate etcd.
		return false, nil
	}
	return resp.GetEmbedsEtcd(), wire.FromStatus(err)
}
