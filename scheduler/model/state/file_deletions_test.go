package state

import (
	"testing"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// endedGang is a job that has succeeded on two nodes, and whose folder the store has.
type endedGang struct {
	*State
	t *testing.T
}

func newEndedGang(t *testing.T) endedGang {
	g := endedGang{stateWithBucket(), t}
	g.putNode(Node{ID: "a"})
	g.putNode(Node{ID: "b"})
	attempt := Attempt{Number: 1, Phase: workload.Exited, Devices: []workload.DeviceID{"a/0", "b/0"}, Up: []bool{true, true}}
	g.putJob(Job{ID: 1, Phase: workload.Succeeded, Folder: true, FolderNodes: []workload.NodeID{"a", "b"},
		Spec: workload.Spec{Tenant: "default"}, Attempts: []Attempt{attempt}})
	g.finishCopyOf(g.openCopy(), "before")
	return g
}

func (g endedGang) openCopy() Upload {
	expect.NoError(g.t, changeData(g.State, DataChanged{Copy: []workload.JobID{1}}))
	return g.Data.Uploads[g.Data.jobDir(g.Jobs.Ref(1))]
}

func (g endedGang) finishCopyOf(u Upload, content string) {
	for _, p := range u.Copy.Parts { // A closed upload takes none.
		changeData(g.State, DataChanged{Finish: &UploadFinished{Tree: treeOf(u, content), Node: p.Node}})
	}
}

func (g endedGang) deleteFile() {
	expect.NoError(g.t, changeData(g.State, DataChanged{Renew: &FilesDeleted{1, workload.CopyFolder}}))
}

// read returns the content that the next step gets, or why it waits.
func (g endedGang) read() string {
	inputs, lack := g.InputsOf(&workload.Spec{Tenant: "default", Run: workload.Run{Results: []string{"a@1"}}})
	if lack != "" {
		return lack
	}
	return inputs[0].Tree.Content
}

func TestTheNextStepGetsNoDeletedFile(t *testing.T) {
	const waits = "the files of job 1 have not reached the store"
	g := newEndedGang(t)
	expect.Equal(t, "at first", g.read(), "before")
	g.At += 2 * retryWindow
	g.deleteFile()
	expect.Equal(t, "after a deletion", g.read(), waits)
	expect.Equal(t, "the parts that outlive a node meanwhile", len(g.Jobs.Ref(1).Copies.trees()), 2)

	overtaken := g.openCopy()
	g.deleteFile()
	g.finishCopyOf(overtaken, "between")
	expect.Equal(t, "after a deletion during the upload", g.read(), waits)
	g.finishCopyOf(g.openCopy(), "after")
	expect.Equal(t, "after the next upload", g.read(), "after")
}

func TestADeletionCostsNoResultThatOnlyTheStoreHas(t *testing.T) {
	g := newEndedGang(t)
	g.Nodes.Delete("b")
	g.deleteFile()
	expect.Equal(t, "the result", g.read(), "before")
	expect.Equal(t, "the node in the warning", g.LostSender(FilesDeleted{1, workload.CopyFolder}), "b")
}

func TestARewriteReplacesAnUploadAndExpires(t *testing.T) {
	g := newEndedGang(t)
	g.deleteFile()
	overtaken := g.openCopy()
	expect.NoError(t, changeData(g.State, DataChanged{Rewrite: 1}))
	g.finishCopyOf(overtaken, "with the deleted file")
	rewrite, open := g.RewriteOf(g.Jobs.Ref(1))
	expect.Equal(t, "a rewrite is open", open, true)
	expect.Equal(t, "the stored content", g.Jobs.Ref(1).Copies.trees()[0].Content, "before")

	g.Wall = g.Wall.Add(2 * rewriteLife)
	expect.NoError(t, changeData(g.State, DataChanged{Expire: true}))
	late := changeData(g.State, DataChanged{Rewritten: &CopiesRewritten{TreeID: rewrite.TreeID}})
	expect.Equal(t, "the end of an expired rewrite", workload.KindOf(late), workload.Conflict)
	g.finishCopyOf(g.openCopy(), "after")
	expect.Equal(t, "the nodes' next copy", g.read(), "after")
}
