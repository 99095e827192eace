package state

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/workload"
)

func (m *machine) dataChange() *DataChanged {
	set := SetName{"default", "images"}
	u := m.s.Data.Uploads[m.s.Data.SetDir(set)]
	changes := []DataChanged{
		{Placed: &StorePlaced{Prefix: "p", Bucket: "s3://b"}}, {Open: &set}, {Finish: &UploadFinished{Tree: treeOf(u, "a")}},
		{Delete: &SetDeleted{SetName: set}}, {Copy: []workload.JobID{m.job()}}, {Discard: m.job()}, {Expire: true},
		{Renew: &FilesDeleted{m.job(), workload.CopyFolder}},
		{Delete: &SetDeleted{SetName: set, Version: "a"}}, {Evict: []TreeID{u.TreeID}},
		{Undelete: undeletion(m.s, set, "")}, {Verified: &TreesVerified{Damaged: []TreeID{u.TreeID}}},
		{Rewrite: m.job()}, {Rewritten: &CopiesRewritten{TreeID: u.TreeID}}, {TakeOver: true},
		{Resumed: &StoreResumed{Prefix: "q", Borrowed: true}},
		{Cache: &CacheReported{m.node(), workload.CacheReport{Cached: []workload.InputKey{"default.set.a"}}}},
	}
	return &changes[m.n(0, len(changes)-1)]
}

func treeOf(u Upload, content string) workload.Tree {
	return workload.Tree{Bucket: u.Bucket, Dir: u.Dir, Upload: u.Upload, Manifest: content, Content: content, Bytes: 1}
}

func stateWithBucket() *State { return stateWithBucketAt(SchemaVersion) }

func stateWithBucketAt(version int) *State {
	s := New()
	s.Apply(1, Command{At: 1, Wall: 1, Raise: &SchemaRaised{To: version, New: true}})
	changeData(s, DataChanged{Placed: &StorePlaced{Prefix: "p", Bucket: "s3://b"}})
	return s
}

func changeData(s *State, c DataChanged) error { return s.Apply(s.Index+1, Command{Data: &c}).Err() }

func uploadVersion(s *State, set SetName, content string) TreeID {
	changeData(s, DataChanged{Open: &set})
	u := s.Data.Uploads[s.Data.SetDir(set)]
	changeData(s, DataChanged{Finish: &UploadFinished{Tree: treeOf(u, content)}})
	return u.TreeID
}

func TestVersionsExpireInLogsOfVersion14(t *testing.T) {
	s, set := stateWithBucketAt(Version14), SetName{"default", "images"}
	reading := func(version string) workload.Spec {
		uploadVersion(s, set, version)
		return workload.Spec{Tenant: "default", Run: workload.Run{Data: []string{"images@" + version}}}
	}
	for i, phase := range []workload.Phase{workload.Queued, workload.Held, workload.Failed, workload.Succeeded} {
		s.putJob(Job{ID: workload.JobID(i + 1), Phase: phase, Spec: reading(string(phase))})
	}
	stable := &Revision{Spec: workload.ServiceSpec{Job: reading("stable")}}
	s.Services = map[workload.ServiceID]Service{"chat": {Stable: stable, Spec: workload.ServiceSpec{Job: reading("trial")}}}
	uploadVersion(s, set, "newest")
	for _, want := range []string{"queued held failed stable trial newest", "queued held stable trial newest"} {
		later := s.At + 23*workload.HourMillis
		s.Apply(s.Index+1, Command{At: later, Wall: later, Data: &DataChanged{Expire: true}})
		var got []string
		for _, v := range s.Data.Sets[set.SetKey()].Versions {
			got = append(got, v.Tree.Content)
		}
		if strings.Join(got, " ") != want {
			t.Errorf("got the versions %v, want %s", got, want)
		}
	}
	if err := changeData(s, DataChanged{Delete: &SetDeleted{SetName: set, Force: true}}); workload.KindOf(err) != workload.Conflict {
		t.Errorf("deleting a set in use: got %v, want a conflict", err)
	}
}

func TestARestoredClusterLeavesTheOriginalsObjectsAlone(t *testing.T) {
	s, set := stateWithBucket(), SetName{"default", "images"}
	original := uploadVersion(s, set, "a")
	s.Revive(s.Wall, 0)
	changeData(s, DataChanged{Placed: &StorePlaced{Prefix: "drill", Bucket: "s3://b"}})
	own := uploadVersion(s, set, "b")
	got := []bool{own.Dir == original.Dir, s.MayCollect(original, true), s.MayCollect(TreeID{own.Dir, s.Index + 1}, true), s.MayCollect(own, true)}
	if want := []bool{false, false, false, true}; !slices.Equal(got, want) {
		t.Errorf("same directory; may collect the original's, a future and its own upload: got %v, want %v", got, want)
	}
}

func TestAGangResumesFromItsLastWholeCopy(t *testing.T) {
	s := stateWithBucket()
	s.putNode(Node{ID: "a"})
	s.putNode(Node{ID: "b"})
	save := func(step int64) Upload {
		j := s.Jobs.At(1)
		j.ID, j.Phase, j.CheckpointNodes = 1, workload.Queued, []workload.NodeID{"a", "b"}
		j.Spec = workload.Spec{Tenant: "default", Checkpoint: workload.Checkpoint{Dir: "c/{job}"}}
		j.Attempts = []Attempt{{Number: 1, Epoch: 7, Phase: workload.Lost, Started: 1, Devices: []workload.DeviceID{"a/0", "b/0"}, Up: []bool{true, true},
			Saves: []Save{{Node: "a", Step: step, Path: "x"}, {Node: "b", Step: step, Path: "y"}}}}
		s.putJob(j)
		changeData(s, DataChanged{Copy: []workload.JobID{1}})
		return s.Data.Uploads[s.Data.jobDir(&j)]
	}
	finish := func(u Upload, node workload.NodeID) error {
		return changeData(s, DataChanged{Finish: &UploadFinished{Tree: treeOf(u, string(node)), Node: node}})
	}
	first := save(10)
	err := errors.Join(finish(first, "a"), finish(first, "b"))
	second := save(20)
	if err = errors.Join(err, finish(second, "a")); err != nil {
		t.Fatal(err)
	}
	s.putNode(Node{ID: "b", Silent: true})
	if _, falls := s.FallbackOf(s.Jobs.Ref(1)); falls {
		t.Error("got a fallback for a silent node, want a wait for its newer step")
	}
	s.putNode(Node{ID: "b", Silent: true, Boot: "1", Fenced: "1"})
	if finish(second, "b") == nil {
		t.Error("got a part from a fenced node, want a refusal")
	}
	if _, _, err := s.SeedOf(workload.Spec{Checkpoint: workload.Checkpoint{From: "1"}}); err != nil {
		t.Errorf("a new job from the lost files: got %v, want it to begin with the copy", err)
	}
	j := s.Jobs.At(1)
	s.fallBack(&j)
	j.Attempts = append(j.Attempts, Attempt{Number: 2, Devices: []workload.DeviceID{"a/0", "c/0"}})
	course := workload.Course{Resume: j.Resume(), Saved: j.Saved()}
	j.AddRestore(&course, 0)
	want := []workload.Tree{treeOf(first, "b"), treeOf(first, "a")}
	if course.Resume.Step != 10 || !slices.Equal(course.Restore.Checkpoint, want) {
		t.Errorf("got %+v from %+v, want step 10 from %+v", course.Resume, course.Restore, want)
	}
}
