package api

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"io/fs"
	"path"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/sessions"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/filetree"
)

// renamedOnN2 takes old and new names in pairs. A slash at the end marks a directory, and each file has 10 bytes.
func renamedOnN2(names ...string) renamedEntries {
	renamed := renamedEntries{}
	for i := 0; i < len(names); i += 2 {
		e := renamedEntry{newName: strings.TrimSuffix(names[i+1], "/")}
		e.Name = strings.TrimSuffix(names[i], "/")
		if e.Name == names[i] {
			e.Size = 10
		} else {
			e.Mode = fs.ModeDir
		}
		renamed["n2"] = append(renamed["n2"], e)
	}
	return renamed
}

func TestAListingShowsShardsUnderTheirNewName(t *testing.T) {
	renamed := renamedOnN2("tmp/5/", "saves/5/", "tmp/5/shard", "saves/5/shard")
	for listed, c := range map[string]struct {
		onDisk string // It is the one row of n2, with 14 bytes.
		want   []string
	}{
		".":             {"tmp", []string{"tmp 4", "saves 10"}},
		"tmp":           {"tmp/5", nil},
		"tmp/5/shard":   {"tmp/5/shard", nil},
		"saves":         {"saves/4", []string{"saves/4 14", "saves/5 10"}},
		"saves/5":       {"", []string{"saves/5/shard 10"}},
		"saves/5/shard": {"", []string{"saves/5/shard 10"}},
		"save":          {"save/x", []string{"save/x 14"}},
	} {
		var entries []*sluicev1.FileEntry
		if c.onDisk != "" {
			entries = append(entries, &sluicev1.FileEntry{Node: "n2", Path: c.onDisk, Bytes: 14})
		}
		var got []string
		for _, e := range renamed.relist(listed, entries) {
			got = append(got, fmt.Sprint(e.GetPath(), " ", e.GetBytes()))
		}
		expect.Equal(t, "the listing of "+listed, got, c.want)
	}
}

func TestADeletionSparesWhatWasRenamedElsewhere(t *testing.T) {
	renamed := renamedOnN2("tmp/", "save/", "tmp/shard", "save/shard", "tmp/best/", "best/", "tmp/best/shard", "best/shard")
	for deleted, want := range map[string][]string{
		"best":       {"tmp/best"},
		"best/shard": {"tmp/best/shard"},
		"save":       {"tmp/shard"},
		"sav":        nil,
	} {
		var got []string
		for _, e := range renamed.oldPaths("n2", deleted) {
			got = append(got, e.Name)
		}
		expect.Equal(t, "the old paths of "+deleted, got, want)
	}
}

// shardedNodes answer for a job whose node n01 has renamed tmp to save, while n02 still has its shard in tmp.
type shardedNodes struct {
	*fake
	deleted []string
}

func (n *shardedNodes) Visit(context.Context, workload.NodeID) (sessions.ExecStream, func(), error) {
	return &shardedVisit{nodes: n}, func() {}, nil
}

func shardsOn(node string) filetree.List {
	entry := func(name string, mode fs.FileMode, size int64) filetree.Entry {
		return filetree.Entry{Name: name, Attributes: filetree.Attributes{Mode: mode, Size: size, Version: filetree.Version{Epoch: 2}}}
	}
	if node == "n02" {
		return filetree.List{entry(".", fs.ModeDir, 0), entry("tmp", fs.ModeDir, 0), entry("tmp/shard-1", 0, 10)}
	}
	renamed := entry("tmp", fs.ModeDir, 0)
	renamed.Deleted = true
	renamed.Link = "save"
	return filetree.List{entry(".", fs.ModeDir, 0), entry("save", fs.ModeDir, 0), entry("save/shard-0", 0, 10), renamed}
}

type shardedVisit struct {
	nodes   *shardedNodes
	replies []*sluicev1.VisitReply
}

func (v *shardedVisit) Send(m *sluicev1.Visit) (err error) {
	files, end := m.GetFiles(), &sluicev1.VisitEnd{Files: &sluicev1.FileList{}}
	list, dir := shardsOn(files.GetNode()), strings.TrimPrefix(files.GetPath(), "./")
	switch found := list.ByName()[dir]; {
	case files.GetList():
		v.replies = append(v.replies, &sluicev1.VisitReply{})
		end.Sha256, err = filetree.Send(list.Write, func(piece []byte) error {
			v.replies = append(v.replies, &sluicev1.VisitReply{Body: &sluicev1.VisitReply_Output{Output: bytes.Clone(piece)}})
			return nil
		})
	case found == nil || found.Deleted:
		end.NotFound = true
		end.Error = dir + ": no such file or directory"
	case files.GetAction() == wire.DeleteFiles:
		v.nodes.deleted = append(v.nodes.deleted, files.GetNode()+":"+dir)
		end.Files.Entries = []*sluicev1.FileEntry{{Node: files.GetNode(), Path: dir, Bytes: 10}}
	default:
		for _, e := range list {
			if path.Dir(e.Name) == dir {
				end.Files.Entries = append(end.Files.Entries, &sluicev1.FileEntry{Node: files.GetNode(), Path: e.Name, Bytes: e.Size})
			}
		}
	}
	v.replies = append(v.replies, &sluicev1.VisitReply{Body: &sluicev1.VisitReply_End{End: end}})
	return err
}

func (v *shardedVisit) Recv() (*sluicev1.VisitReply, error) {
	if len(v.replies) == 0 {
		return nil, io.EOF
	}
	next := v.replies[0]
	v.replies = v.replies[1:]
	return next, nil
}

// withShardedJob has the ended job 1, whose files lie on shardedNodes.
func withShardedJob(t *testing.T) (*shardedNodes, sluicev1.OperatorServer) {
	f, _ := working(t)
	f.must(state.Command{Raise: &state.SchemaRaised{To: state.SchemaVersion}})
	ranks := []workload.NodeID{"n01", "n02"}
	for _, id := range ranks {
		n := f.state.Nodes.At(id)
		n.Agent = state.SchemaVersion
		f.state.Nodes.Put(id, n)
	}
	attempt := state.Attempt{Number: 1, Phase: workload.Exited, Devices: []workload.DeviceID{"n01/0", "n02/0"}}
	f.state.Jobs.Put(1, state.Job{ID: 1, Phase: workload.Succeeded, Spec: workload.Spec{Tenant: "research"},
		Folder: true, FolderNodes: ranks, Attempts: []state.Attempt{attempt}})
	f.work()
	nodes, core := &shardedNodes{fake: f}, f.core()
	core.Sessions = nodes
	return nodes, NewOperator(core, quiet())
}

func TestListingAndDeletionFollowAnotherNodesRename(t *testing.T) {
	nodes, op := withShardedJob(t)
	ann := as(t, "ann", identity.Admin)
	rows := func(m *sluicev1.FileList, err error) (list []string) {
		t.Helper()
		expect.NoError(t, err)
		for _, e := range m.GetEntries() {
			list = append(list, fmt.Sprint(e.GetNode(), ":", e.GetPath(), " ", e.GetBytes()))
		}
		return list
	}

	expect.Equal(t, "the listing", rows(op.ListJobFiles(ann, &sluicev1.ListJobFilesRequest{Id: "1", Path: "save"})),
		[]string{"n01:save/shard-0 10", "n02:save/shard-1 10"})
	expect.Equal(t, "one node's disk", rows(op.ListJobFiles(ann, &sluicev1.ListJobFilesRequest{Id: "1", Path: "tmp", Node: "n02"})),
		[]string{"n02:tmp/shard-1 10"})
	expect.Equal(t, "the deletion", rows(op.DeleteJobFiles(ann, &sluicev1.DeleteJobFilesRequest{Id: "1", Path: "save"})),
		[]string{"n01:save 10", "n02:save 10"})
	expect.Equal(t, "what the nodes have deleted", nodes.deleted, []string{"n02:tmp", "n01:save"})
}

func TestARenamedEntryGetsItsOwnRowOnItsOwnNode(t *testing.T) {
	renamed := renamedOnN2("tmp/", "new/best/", "tmp/shard", "new/best/shard", "old/", "tmp/")
	renamed["n2"][1].ModTime = 7e9
	elsewhere := &sluicev1.FileEntry{Node: "n1", Path: "tmp", Bytes: 5}
	checkpoints := &sluicev1.FileEntry{Node: "n2", Path: "tmp", Bytes: 6, Checkpoints: true}
	got := renamed.relist(".", []*sluicev1.FileEntry{{Node: "n2", Path: "tmp", Bytes: 10, Directory: true}, elsewhere, checkpoints})
	wantMessage(t, "rows", &sluicev1.FileList{Entries: got}, &sluicev1.FileList{Entries: []*sluicev1.FileEntry{
		{Node: "n1", Path: "tmp", Bytes: 5}, {Node: "n2", Path: "tmp", Bytes: 6, Checkpoints: true},
		{Node: "n2", Path: "new", Bytes: 10, Directory: true, ModifiedMs: 7000}, {Node: "n2", Path: "tmp", Directory: true}}})

	file := renamedOnN2("tmp/shard", "new/shard").relist(".", nil)
	expect.Equal(t, "the row above a renamed file is a directory", file[0].GetDirectory(), true)
}

func TestRenamesCountOnlyInTheEndedFolderOfAJobWhoseNodesAllAnswer(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*fake, *state.Job)
		node   string
		want   []string
	}{
		"an ended job":     {func(*fake, *state.Job) {}, "", []string{"n02:tmp", "n01:save"}},
		"on one node":      {func(*fake, *state.Job) {}, "n01", []string{"n01:save"}},
		"without a folder": {func(_ *fake, j *state.Job) { j.Folder = false }, "", []string{"n01:save"}},
		"an offline node": {func(f *fake, _ *state.Job) {
			f.must(state.Command{Silent: &state.NodesSilent{Nodes: []workload.NodeID{"n02"}}})
		}, "", []string{"n01:save"}},
	} {
		nodes, op := withShardedJob(t)
		j := nodes.state.Jobs.At(1)
		c.change(nodes.fake, &j)
		nodes.state.Jobs.Put(1, j)
		nodes.observe()
		_, _ = op.DeleteJobFiles(as(t, "ann", identity.Admin), &sluicev1.DeleteJobFilesRequest{Id: "1", Path: "save", Node: c.node})
		expect.Equal(t, name, nodes.deleted, c.want)
	}
}
