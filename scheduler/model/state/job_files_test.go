package state

import (
	"slices"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/test/expect"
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

func TestWhichJobsKeepAFolder(t *testing.T) {
	for name, tc := range map[string]struct {
		founded, version int
		run              workload.Run
		want             bool
	}{
		"in a new cluster":  {Version13, Version13, workload.Run{}, true},
		"a script":          {Version13, Version13, workload.Run{Script: "x"}, false},
		"its own directory": {Version13, Version13, workload.Run{Workdir: "/x"}, false},
		"after an upgrade":  {Version12, Version13, workload.Run{}, false},
		"with code":         {Version12, Version13, workload.Run{Code: "x"}, true},
		"with a set-up":     {Version12, Version13, workload.Run{Setup: "x"}, true},
		"before the raise":  {Version12, Version12, workload.Run{Code: "x"}, false},
	} {
		s := New()
		s.Founded, s.Schema = tc.founded, tc.version
		expect.Equal(t, name, s.keepsFolder(workload.Spec{Run: tc.run}), tc.want)
	}
}

func TestAJobWithAFolderRecordsItsNodesAndTheFirstLossOfFiles(t *testing.T) {
	for name, tc := range map[string]struct {
		workdir, lost string
		nodes         []workload.NodeID
	}{
		"a folder":  {"", "first", []workload.NodeID{"a"}},
		"no folder": {"/x", "", nil},
	} {
		t.Run(name, func(t *testing.T) {
			c := founded(t)
			job := c.running(onA, func(s *workload.Spec) { s.Run.Workdir = tc.workdir })
			c.report(c.event(EventStarted, "a/0", c.rank(job), func(e *WorkloadEvent) { e.Note = "no loss" }))
			for _, note := range []string{"first", "second"} {
				e := c.event(EventStarted, "a/0", c.rank(job), causedBy(workload.CauseFilesLost))
				e.Note = note
				c.report(e)
			}
			c.exits(job, "a/0", 1)
			expect.Equal(t, "files lost", c.newest(job).FilesLost, tc.lost)
			expect.Equal(t, "nodes", c.job(job).FolderNodes, tc.nodes)
		})
	}
}

func TestASeedNeedsReportedFilesInAnotherDirectory(t *testing.T) {
	for name, tc := range map[string]struct {
		from, path, earlierDir, dir string
		want                        string
	}{
		"an unknown job":    {"2", "p", "", "", "there is no job"},
		"no path":           {"1", "", "", "", "no checkpoint with a path"},
		"another directory": {"1", "p", "/a", "/b", ""},
		"one for each job":  {"1", "p", "/{job}", "/{job}", ""},
		"the default":       {"1", "p", "", "", ""},
	} {
		t.Run(name, func(t *testing.T) {
			s := New()
			saved := Attempt{Number: 3, Started: 5, Epoch: 7, Devices: onA, Saves: []Save{{Path: tc.path}}}
			s.putJob(Job{ID: 1, Spec: workload.Spec{Checkpoint: workload.Checkpoint{Dir: tc.earlierDir}}.Default(), Attempts: []Attempt{saved}})
			seed, origin, err := s.SeedOf(workload.Spec{Checkpoint: workload.Checkpoint{From: tc.from, Dir: tc.dir}})
			if tc.want != "" {
				if err == nil || !strings.Contains(err.Text, tc.want) {
					t.Errorf("got %v, want %q", err, tc.want)
				}
				return
			}
			expect.Equal(t, "origin", origin, &Attempt{Epoch: 7, Devices: onA, Saves: saved.Saves})
			next := Job{ID: 2, Seed: seed}
			expect.Equal(t, "the seed's holder", next.CheckpointPlace(7).Job, 1)
			expect.Equal(t, "a later checkpoint's holder", next.CheckpointPlace(8).Job, 2)
		})
	}
}
