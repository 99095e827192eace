package state

import (
	"fmt"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

var images = SetName{"default", "images"}

func imageVersions(s *State) string {
	var names []string
	for _, v := range s.Data.Sets[images.SetKey()].Versions {
		names = append(names, v.Tree.Version())
	}
	return strings.Join(names, " ")
}

func addReader(s *State, id workload.JobID, phase workload.Phase, version string) {
	s.putJob(Job{ID: id, Phase: phase, Spec: workload.Spec{Tenant: "default", Run: workload.Run{Data: []string{"images@" + version}}}})
}

func TestVersionsGoOnlyForTheShare(t *testing.T) {
	s := stateWithBucket()
	addReader(s, 1, workload.Queued, "open")
	addReader(s, 2, workload.Succeeded, "ended")
	for _, step := range []struct {
		version string
		gib     int64 // The share is 1024.
		want    string
	}{
		{"open", 250, "open"},
		{"ended", 250, "open ended"},
		{"a", 250, "open ended a"},
		{"b", 250, "open ended a b"},
		{"huge", 800, "open ended a b"},
		{"c", 250, "open ended b c"},
		{"d", 500, "open ended d"},
		{"e", 750, "open e"},
	} {
		changeData(s, DataChanged{Open: &images})
		tree := treeOf(s.Data.Uploads[s.Data.SetDir(images)], step.version)
		tree.Bytes = step.gib << 30
		changeData(s, DataChanged{Finish: &UploadFinished{Tree: tree, Added: tree.Bytes}})
		later := s.At + 1000*workload.HourMillis
		s.Apply(s.Index+1, Command{At: later, Wall: later, Data: &DataChanged{Expire: true}})
		expect.Equal(t, "versions after "+step.version, imageVersions(s), step.want)
	}
}

func TestTheLimitOfVersionsTakesTheOldestSpareOne(t *testing.T) {
	s := stateWithBucket()
	addReader(s, 1, workload.Failed, "0")
	for i := range VersionsOfSet + 1 {
		uploadVersion(s, images, fmt.Sprint(i))
	}
	versions := strings.Fields(imageVersions(s))
	expect.Equal(t, "the oldest versions", versions[:2], []string{"0", "2"})
	expect.Equal(t, "the newest", versions[VersionsOfSet-1:], []string{"100"})
	for i, version := range versions {
		addReader(s, workload.JobID(i+1), workload.Queued, version)
	}
	expect.Equal(t, "an upload while all are read", workload.KindOf(changeData(s, DataChanged{Open: &images})), workload.Exhausted)
}

func TestOnlyAVersionWithoutReadersGoes(t *testing.T) {
	s := stateWithBucket()
	addReader(s, 1, workload.Failed, "a")
	all := []TreeID{uploadVersion(s, images, "a"), uploadVersion(s, images, "b"), uploadVersion(s, images, "c")}
	changeData(s, DataChanged{Evict: all})
	expect.Equal(t, "versions after an eviction", imageVersions(s), "a c")
	remove := func(version string, force bool) error {
		return changeData(s, DataChanged{Delete: &SetDeleted{SetName: images, Version: version, Force: force}})
	}
	expect.Equal(t, "deleting a needed version", workload.KindOf(remove("a", false)), workload.Conflict)
	expect.Equal(t, "deleting an unknown version", workload.KindOf(remove("b", false)), workload.NotFound)
	expect.NoError(t, remove("c", false))
	expect.Equal(t, "versions without the newest", imageVersions(s), "a")
	expect.NoError(t, remove("a", true))
	expect.Equal(t, "sets without the last version", len(s.Data.Sets), 0)
}
