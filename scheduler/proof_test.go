package scheduler

import (
	"crypto/ed25519"
	"crypto/x509"
	"encoding/base64"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/testenv"
	"github.com/sluice-project/sluice/test/wait"
	"github.com/sluice-project/sluice/workload"
)

// A call that lasts through a change of leader is proven alike by both servers, by one that joins
// later, and by one that starts again without its record.
func TestAProofOutlastsItsServers(t *testing.T) {
	testenv.LongOnly(t, "waits for whole minutes of the record")
	t.Parallel()
	g := newTestGroup(t)
	s1 := g.start("s1")
	wait.Until(g.t, "s1 leads", s1.leads)
	s2 := g.start("s2", s1.GRPCAddr())
	wait.Until(g.t, "both read all commands", func() bool {
		return s2.announced() && s2.cluster.Started() && s2.machine.View().Agreed() == state.SchemaVersion
	})
	ctx := g.asAdmin(s1, "ann")
	of := func(s *Server) sluicev1.OperatorClient {
		return sluicev1.NewOperatorClient(connectClient(g.t, s))
	}
	op := of(s1)
	measures := func(s *Server) {
		since := workload.InstantOf(time.Now())
		wait.Until(g.t, s.conf.ID+" records the draw", func() bool {
			places := s.record.Power().Read(ctx).Places()
			return len(places) > 0 && places[0].Until > since
		})
	}
	g.apply(ctx, op, &sluicev1.ApplyPolicyRequest{Document: "{kind: Site, name: north, zone: UTC, power: {cap: 1MW}}"})
	if err := again(func() error {
		_, _, err := s1.cluster.Propose(t.Context(), state.Command{Node: &state.NodeRegistered{Node: "n1", Site: "north", Devices: []workload.Device{{ID: "n1/0", Kind: workload.GPU, Model: "RTX 3080"}}}})
		return err
	}); err != nil {
		t.Fatal(err)
	}
	g.apply(ctx, op, &sluicev1.ApplyPolicyRequest{Document: "{kind: Override, name: call, scope: {site: north}, power: {to: 4kW}, reason: ERS-10}"})
	measures(s1)
	g.elect(s2, s1)
	measures(s2)
	g.apply(ctx, op, &sluicev1.ApplyPolicyRequest{Delete: []string{"Override/call"}})
	measures(s2)

	proven := func(s *Server) (facts string) {
		t.Helper()
		var m *sluicev1.Proof
		op := of(s)
		wait.Until(g.t, s.conf.ID+" has the whole record", func() bool {
			whole := s.record.Power().Missing() == 0 && s.record.Changes().Missing() == 0
			var err error
			m, err = op.GetProof(ctx, &sluicev1.GetProofRequest{Id: "call", Minutes: 1})
			return err == nil && whole && !strings.Contains(string(m.GetData()), "\nnote,") && strings.Contains(string(m.GetData()), "\naudit_id,")
		})
		signed, last, _ := strings.Cut(string(m.GetData()), "signature,ed25519:")
		_, text, _ := strings.Cut(signed, "certificate,x509:")
		der, _ := base64.StdEncoding.DecodeString(text)
		signature, _ := base64.StdEncoding.DecodeString(last)
		cert, err := x509.ParseCertificate(der)
		if err == nil {
			_, err = s1.keys.Trust().Verify(cert, time.Now(), identity.PlanSigner)
		}
		if err != nil || !ed25519.Verify(cert.PublicKey.(ed25519.PublicKey), []byte(signed), signature) {
			t.Fatalf("the signature of %s does not hold: %v", s.conf.ID, err)
		}
		facts, _, _ = strings.Cut(signed, "\ncluster,")
		return facts
	}
	want := proven(s1)
	if !strings.Contains(want, "\nverdict,kept") || !strings.Contains(want, "\ngiven_by,ann\n") || !strings.Contains(want, "\nreason,ERS-10\n") {
		t.Fatal(want)
	}
	s3 := g.start("s3", s2.GRPCAddr())
	wait.Until(g.t, "s3 has joined", func() bool { return s3.announced() && s3.cluster.Started() })
	g.stop["s2"]()
	lost, _ := filepath.Glob(filepath.Join(g.dir, "s2", "books", "power.db*"))
	for _, file := range lost {
		if err := os.Remove(file); err != nil {
			t.Fatal(err)
		}
	}
	for _, s := range []*Server{g.start("s2", s1.GRPCAddr()), s3} {
		if got := proven(s); got != want || len(lost) == 0 {
			t.Errorf("%s proves\n%s\nand s1\n%s", s.conf.ID, got, want)
		}
	}
}
