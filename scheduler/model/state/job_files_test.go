package state

import (
	"slices"
	"testing"

	"github.com/sluice-project/sluice/workload"
)

func TestFoldersStayWithTheNodesThatRan(t *testing.T) {
	gang := []workload.DeviceID{"n3/0", "n3/1", "n4/0"}
	j := Job{Folder: true, FolderNodes: []workload.NodeID{"n1", "n2", "n5"}}
	for _, tt := range []struct {
		up   []bool
		want []workload.NodeID
	}{
		{[]bool{false, false, false}, j.FolderNodes},
		{[]bool{true, true, false}, []workload.NodeID{"n3", "n2"}},
		{[]bool{true, true, true}, []workload.NodeID{"n3", "n4"}},
	} {
		if got := j.folderNodesAfter(Attempt{Devices: gang, Up: tt.up}); !slices.Equal(got, tt.want) {
			t.Errorf("started %v: got %v, want %v", tt.up, got, tt.want)
		}
	}
}

func TestOnlyACheckpointOfTheSameAccountBeginsAJob(t *testing.T) {
	s := New()
	earlier := workload.Spec{Tenant: "red", Checkpoint: workload.Checkpoint{Dir: "/ckpt"}}
	s.Jobs.Put(1, Job{ID: 1, Spec: earlier, Attempts: []Attempt{
		{Number: 1, Epoch: 9, Devices: []workload.DeviceID{"n1/0"}, Saves: []Save{{Node: "n1", Step: 5, Path: "a"}}},
	}})
	s.Jobs.Put(2, Job{ID: 2, Spec: earlier})
	for _, tt := range []struct {
		tenant          workload.TenantName
		user, from, dir string
		want            bool
	}{
		{"red", "", "1", "/ckpt/{job}", true},
		{"blue", "", "1", "/ckpt/{job}", false},
		{"red", "ann", "1", "/ckpt/{job}", false},
		{"red", "", "1", "/ckpt", false},
		{"red", "", "2", "/ckpt/{job}", false},
		{"red", "", "3", "/ckpt/{job}", false},
	} {
		seed, _, err := s.SeedOf(workload.Spec{Tenant: tt.tenant, Run: workload.Run{User: tt.user}, Checkpoint: workload.Checkpoint{Dir: tt.dir, From: tt.from}})
		if got := err == nil && *seed == (Seed{Job: 1, Dir: "/ckpt", Epoch: 9}); got != tt.want {
			t.Errorf("%+v: got %v, %v", tt, seed, err)
		}
	}
}
