package api

import (
	"context"
	"fmt"
	"io/fs"
	"path"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/filetree"
)

// storedShards is a store with the copies of withShardedJob's job. Both nodes have their shard and a file in the home.
// n01 has also reported the checkpoint step-1, beside which its directory has step-0.
// A file has 10 bytes, and a checkpoint dates from second 7.
type storedShards struct {
	Data
	job     state.Job
	omitted []string
}

func (s *storedShards) Source(_ context.Context, part workload.NodeTree) filetree.Source {
	entry := func(name string, mode fs.FileMode, size int64) filetree.Entry {
		return filetree.Entry{Name: name, Attributes: filetree.Attributes{Mode: mode, Size: size, ModTime: 7e9}}
	}
	list := filetree.List{entry(".", fs.ModeDir, 0)}
	switch workload.CopyKind(part.Tree.Content) {
	case workload.CopyDirectory:
		list = append(list, entry("step-0", 0, 10), entry("step-1", 0, 10))
	case workload.CopyCheckpoint:
		list = append(list, entry("step-1", 0, 10))
	default:
		list = append(list, entry("home/.cache", 0, 10))
		for _, e := range shardsOn(string(part.Node)) {
			e.Name = path.Join(workload.WorkPart, e.Name)
			list = append(list, e)
		}
	}
	return filetree.Source{Node: string(part.Node), List: func() (filetree.List, error) { return list, nil }}
}

func (s *storedShards) OmitFromCopies(ctx context.Context, _ workload.JobID, choose func(state.Copy) filetree.Omission) (omitted filetree.List, _ error) {
	for _, c := range s.job.Copies.All() {
		omits := choose(c)
		for _, part := range c.Trees() {
			list, _ := s.Source(ctx, part).List()
			for _, e := range list {
				if omits != nil && !e.Deleted && omits(string(part.Node), e.Name) {
					omitted = append(omitted, e)
					s.omitted = append(s.omitted, fmt.Sprint(c.Kind, " ", part.Node, ":", e.Name))
				}
			}
		}
	}
	return omitted, nil
}

// withStoredShards returns the store and its operator. The removed nodes no longer have the job's files.
func withStoredShards(t *testing.T, removed ...workload.NodeID) (*storedShards, *operator) {
	nodes, _ := withShardedJob(t)
	j := nodes.state.Jobs.At(1)
	j.Attempts[0].Up = []bool{true, true}
	j.Copies = &state.Copies{Safe: map[workload.CopyKind]state.Copy{}}
	for kind, senders := range map[workload.CopyKind][]workload.NodeID{
		workload.CopyFolder: {"n01", "n02"}, workload.CopyCheckpoint: {"n01"}, workload.CopyDirectory: {"n01"},
	} {
		c := state.Copy{Kind: kind}
		for _, node := range senders {
			c.Parts = append(c.Parts, state.CopyPart{Node: node, Tree: workload.Tree{Content: string(kind)}})
		}
		j.Copies.Safe[kind] = c
	}
	for _, node := range removed {
		j.Stored = append(j.Stored, state.StoredFiles{Node: node, Removed: "expired"})
	}
	nodes.state.Jobs.Put(1, j)
	store, core := &storedShards{job: j}, nodes.core()
	core.Data = store
	return store, NewOperator(core, quiet()).(*operator)
}

func storedRows(t *testing.T, entries []*sluicev1.FileEntry, err error) (rows []string) {
	t.Helper()
	expect.NoError(t, err)
	for _, e := range entries {
		expect.Equal(t, "the place of "+e.GetPath(), e.GetNode(), storeName)
		mark := map[bool]string{true: "checkpoint "}[e.GetCheckpoints()]
		rows = append(rows, fmt.Sprint(mark, e.GetPath(), map[bool]string{true: "/"}[e.GetDirectory()], " ", e.GetBytes()))
	}
	return rows
}

func TestAListingAddsThePartsOfACopyThatNoNodeCanShow(t *testing.T) {
	both := []workload.NodeID{"n01", "n02"}
	for name, c := range map[string]struct {
		removed []workload.NodeID
		req     *sluicev1.ListJobFilesRequest
		want    []string
	}{
		"the nodes have all": {nil, &sluicev1.ListJobFilesRequest{}, nil},
		"everything":         {both, &sluicev1.ListJobFilesRequest{}, []string{"checkpoint step-1 10", "~/ 20", "save/ 20", "checkpoint step-0 10"}},
		"the checkpoints":    {both, &sluicev1.ListJobFilesRequest{Checkpoints: true}, []string{"checkpoint step-1 10", "checkpoint step-0 10"}},
		"a renamed folder":   {both, &sluicev1.ListJobFilesRequest{Path: "save"}, []string{"save/shard-0 10", "save/shard-1 10"}},
		"one removed node":   {both[1:], &sluicev1.ListJobFilesRequest{Path: "save"}, []string{"save/shard-1 10"}},
		"one node's part":    {both, &sluicev1.ListJobFilesRequest{Node: "n02"}, []string{"~/ 10", "tmp/ 10"}},
		"the home":           {both, &sluicev1.ListJobFilesRequest{Path: "~"}, []string{"~/.cache 20"}},
	} {
		store, op := withStoredShards(t, c.removed...)
		before := op.core.View().Index
		entries, err := op.listOnlyStored(as(t, "ann", identity.Admin), store.job, c.req)
		expect.Equal(t, name, storedRows(t, entries, err), c.want)
		expect.Equal(t, name+": the history has the listing", op.core.View().Index > before, c.want != nil)
	}
}

func TestADeletionTakesAPathOutOfTheCopiesOfItsKind(t *testing.T) {
	for name, c := range map[string]struct {
		req          *sluicev1.DeleteJobFilesRequest
		queued       bool
		row, omitted string
	}{
		"a renamed folder": {&sluicev1.DeleteJobFilesRequest{Path: "save"}, false, "save/ 20",
			"folder n01:work/save, folder n01:work/save/shard-0, folder n02:work/tmp, folder n02:work/tmp/shard-1"},
		"one node's old name": {&sluicev1.DeleteJobFilesRequest{Path: "tmp/shard-1", Node: "n02"}, false, "tmp/shard-1 10", "folder n02:work/tmp/shard-1"},
		"one node's home":     {&sluicev1.DeleteJobFilesRequest{Path: "~/.cache", Node: "n01"}, false, "~/.cache 10", "folder n01:home/.cache"},
		"a checkpoint": {&sluicev1.DeleteJobFilesRequest{Path: "step-1", Checkpoints: true}, false, "checkpoint step-1 20",
			"checkpoint n01:step-1, directory n01:step-1"},
		"an open job's checkpoint":  {&sluicev1.DeleteJobFilesRequest{Path: "step-1", Checkpoints: true}, true, "checkpoint step-1 10", "directory n01:step-1"},
		"a name that no copy has":   {req: &sluicev1.DeleteJobFilesRequest{Path: "sav"}},
		"the whole folder":          {req: &sluicev1.DeleteJobFilesRequest{Path: "."}},
		"all checkpoints":           {req: &sluicev1.DeleteJobFilesRequest{Path: ".", Checkpoints: true}},
		"a path outside the folder": {req: &sluicev1.DeleteJobFilesRequest{Path: "../x"}},
	} {
		store, op := withStoredShards(t)
		if c.queued {
			store.job.Phase = workload.Queued
		}
		entries, err := op.deleteStored(as(t, "ann", identity.Admin), store.job, c.req)
		expect.Equal(t, name, []string{strings.Join(storedRows(t, entries, err), ", "), strings.Join(store.omitted, ", ")}, []string{c.row, c.omitted})
		if c.req.GetCheckpoints() && len(entries) > 0 {
			expect.Equal(t, name+": modified", entries[0].GetModifiedMs(), 7000)
		}
	}
}
