package runner

import (
	"bytes"
	"io"
	"os"
	"path/filepath"
	"testing"
	"testing/iotest"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/pieces"
)

// nodeWithModel returns the restorer of a node whose checkpoint directory has a model, and that model's path.
func nodeWithModel(t *testing.T, model string) (Restorer, string) {
	r := newRunner(t, filepath.Join(t.TempDir(), "runs"), "")
	r.config.Data = filepath.Dir(r.config.Root)
	folder, err := r.FolderOf(Spec{Tenant: "red"}, 7)
	expect.NoError(t, err)
	_, err = folder.Begin(1, true, "")
	expect.NoError(t, err)
	openSaves := func() (*Saves, error) { return r.OpenSaves(Spec{}, "ckpt", "red", 7, false) }
	saves, err := openSaves()
	expect.NoError(t, err)
	defer saves.Close()
	file := filepath.Join(saves.Dir, "model")
	expect.NoError(t, os.WriteFile(file, []byte(model), 0o644))
	return Restorer{Order: &workload.TrainOrder{Job: 7, Attempt: 3}, Folder: folder, OpenSaves: openSaves}, file
}

func TestASpareReplacesOnlyOlderCheckpoints(t *testing.T) {
	holder, _ := nodeWithModel(t, "from the store")
	saves, err := holder.OpenSaves()
	expect.NoError(t, err)
	defer saves.Close()
	var folderArchive, dirArchive bytes.Buffer
	expect.NoError(t, holder.Folder.Pack(&folderArchive))
	expect.NoError(t, saves.Pack(&dirArchive))
	earlier, folder, later := &workload.Tree{Upload: 1}, &workload.Tree{Upload: 2}, &workload.Tree{Upload: 3}
	read := func(tree workload.Tree, use func(io.Reader) error) error {
		if tree == *folder {
			return use(bytes.NewReader(folderArchive.Bytes()))
		}
		return use(bytes.NewReader(dirArchive.Bytes()))
	}

	for name, tt := range map[string]struct {
		spare workload.Restore
		holds bool
		want  string
	}{
		"the job has run elsewhere since": {workload.Restore{Folder: folder, Directory: later}, false, "from the store"},
		"this node is the holder":         {workload.Restore{Folder: folder, Directory: later}, true, "own"},
		"the directory's copy is behind":  {workload.Restore{Folder: folder, Directory: earlier}, false, "own"},
		"both copies are behind":          {workload.Restore{Folder: folder, Directory: later, Loss: "attempt 2"}, false, "own"},
	} {
		node, file := nodeWithModel(t, "own")
		node.Order.Spare, node.Stored = &tt.spare, withoutLists(read)
		expect.NoError(t, node.RestoreMissing(tt.holds))
		got, err := os.ReadFile(file)
		expect.NoError(t, err)
		expect.Equal(t, name, string(got), tt.want)
	}
}

func TestASpareFolderOutlivesItsCheckpointDirectory(t *testing.T) {
	holder, _ := nodeWithModel(t, "")
	expect.NoError(t, os.WriteFile(filepath.Join(holder.Folder.Dir, workPart, "results"), nil, 0o644))
	var archive bytes.Buffer
	expect.NoError(t, holder.Folder.Pack(&archive))
	folder, directory := workload.Tree{Upload: 1}, workload.Tree{Upload: 2}
	const loss = "the store's copy of the checkpoint directory is damaged or gone"

	for name, tt := range map[string]struct {
		folderErr, directoryErr error
		fails, restored         bool
		loss                    string
	}{
		"the directory is damaged": {directoryErr: pieces.ErrDamaged, restored: true, loss: loss},
		"the directory is gone":    {directoryErr: workload.Errorf(workload.NotFound, "no piece"), restored: true, loss: loss},
		"both are damaged":         {folderErr: pieces.ErrDamaged, directoryErr: pieces.ErrDamaged},
		"the store is away":        {directoryErr: workload.Errorf(workload.Unavailable, "no answer"), fails: true},
	} {
		t.Run(name, func(t *testing.T) {
			node, file := nodeWithModel(t, "own")
			node.Order.Spare = &workload.Restore{Folder: &folder, Directory: &directory}
			node.Stored = withoutLists(func(tree workload.Tree, use func(io.Reader) error) error {
				switch {
				case tree == directory:
					return use(iotest.ErrReader(tt.directoryErr))
				case tt.folderErr != nil:
					return use(iotest.ErrReader(tt.folderErr))
				}
				return use(bytes.NewReader(archive.Bytes()))
			})
			if err := node.RestoreMissing(false); (err != nil) != tt.fails {
				t.Errorf("got %v, want a failure: %t", err, tt.fails)
			}
			_, err := node.Folder.Begin(node.Order.Attempt, false, "")
			expect.NoError(t, err)
			expect.Equal(t, "the results are back", exists(filepath.Join(node.Folder.Dir, workPart, "results")), tt.restored)
			expect.Equal(t, "the loss", node.Folder.Loss(), tt.loss)
			expect.Equal(t, "the node keeps its own checkpoint", exists(file), true)
		})
	}
}
