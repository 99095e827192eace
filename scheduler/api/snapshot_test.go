package api

import (
	"bytes"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/scheduler/api/rest"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/workload"
)

// saver sends a backup in two pieces, and with the history one of them alone.
type saver struct {
	sluicev1.UnimplementedClusterServer
}

func (saver) SaveSnapshot(req *sluicev1.SaveSnapshotRequest, stream sluicev1.Cluster_SaveSnapshotServer) error {
	for i := range 2 {
		if i == 1 && req.GetHistory() {
			return wire.ToStatus(workload.Errorf(workload.Unavailable, "the disk has gone"))
		}
		if err := stream.Send(&sluicev1.SaveSnapshotResponse{Data: bytes.Repeat([]byte{byte(i)}, 1000)}); err != nil {
			return err
		}
	}
	return nil
}

// A backup by REST is the file itself, for admins alone, and half of one is none.
func TestBackupOverHTTP(t *testing.T) {
	f := newFake(t)
	store, shown := &tokens{recs: map[string]identity.BearerRecord{}}, map[identity.Role]string{}
	for _, role := range []identity.Role{identity.Admin, identity.Operator} {
		text, rec, err := identity.NewBearer(string(role), []identity.Role{role}, 1)
		if err != nil {
			t.Fatal(err)
		}
		store.recs[rec.ID], shown[role] = rec, text
	}
	o := restOptions(f, NewOperator(f.core(), quiet()), store)
	o.Cluster = saver{}
	h, err := rest.NewHandler(o)
	if err != nil {
		t.Fatal(err)
	}
	defer h.Close()
	s := httptest.NewServer(h)
	defer s.Close()
	ask := func(query string, role identity.Role) (int, string, error) {
		r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, s.URL+"/api/v1/cluster/snapshot"+query, nil)
		if err != nil {
			t.Fatal(err)
		}
		r.Header.Set("Authorization", "Bearer "+shown[role])
		answer, err := s.Client().Do(r)
		if err != nil {
			return 0, "", err
		}
		defer answer.Body.Close()
		body, err := io.ReadAll(answer.Body)
		return answer.StatusCode, string(body), err
	}
	if code, body, err := ask("", identity.Admin); code != http.StatusOK || body != strings.Repeat("\x00", 1000)+strings.Repeat("\x01", 1000) || err != nil {
		t.Errorf("%d, %d bytes, %v", code, len(body), err)
	}
	if code, body, err := ask("?history=true", identity.Admin); err == nil {
		t.Errorf("half a backup is taken for one: %d, %d bytes", code, len(body))
	}
	if code, body, _ := ask("", identity.Operator); code != http.StatusForbidden || !strings.Contains(body, `"error"`) {
		t.Errorf("an operator: %d %s", code, body)
	}
	if code, body, _ := ask("?history=some", identity.Admin); code != http.StatusBadRequest {
		t.Errorf("history=some: %d %s", code, body)
	}
}
