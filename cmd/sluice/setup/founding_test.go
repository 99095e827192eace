package setup

import (
	"os"
	"testing"
	"time"

	"github.com/sluice-project/sluice/workload"
)

// A playbook that runs again on a first server with an empty disk sets up no second cluster.
func TestInitRefusesAnEmptiedServer(t *testing.T) {
	m := Machine{Root: t.TempDir()}
	c := Cluster{Name: "hall", Admin: "ann", Servers: []Server{{"s1", "192.0.2.1"}}, TokenTTL: time.Hour}
	if _, err := m.Init(c, time.Now()); err != nil {
		t.Fatal(err)
	}
	if err := os.RemoveAll(m.rooted(ServerData)); err != nil {
		t.Fatal(err)
	}
	if _, err := m.Init(c, time.Now()); workload.KindOf(err) != workload.Conflict {
		t.Errorf("got %v, want a conflict", err)
	}
}
