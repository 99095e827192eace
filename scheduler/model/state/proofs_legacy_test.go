package state

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/config"
)

func TestAnUpgradedClusterEditsPoolsAtOnce(t *testing.T) {
	for _, tt := range []struct {
		founded int
		cluster config.Cluster
		want    bool
	}{
		{Version15, config.Cluster{}, true},
		{Version15, config.Cluster{BehaveAs: "preview-6"}, false},
		{Version14, config.Cluster{}, false},
		{Version14, config.Cluster{Retire: []string{"untried-pools"}}, true},
	} {
		s := New()
		s.Apply(1, Command{Raise: &SchemaRaised{To: tt.founded, New: true}})
		s.Apply(2, Command{Raise: &SchemaRaised{To: Version15, Keep: tt.founded < Version15}})
		s.Policy = config.NewSet(config.Document{Kind: config.KindCluster, Name: "default", Cluster: &tt.cluster},
			config.Document{Kind: config.KindPool, Name: "main", Pool: &config.Pool{}})
		if got := s.NeedsProof("main"); got != tt.want {
			t.Errorf("a trial after format %d with %+v: got %v, want %v", tt.founded, tt.cluster, got, tt.want)
		}
	}
}
