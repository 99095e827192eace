package recovery

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/store/backup"
	"github.com/sluice-project/sluice/scheduler/store/backup/place"
	"github.com/sluice-project/sluice/scheduler/store/inventory"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/pieces"
)

// backedUpSet is red's set a. Its two versions share their first piece.
type backedUpSet struct {
	state  *state.State
	trees  []workload.Tree
	beside place.Place
	files  map[string]string // It has the path of each piece, by its content.
	bytes  int64
}

func newBackedUpSet(t *testing.T) *backedUpSet {
	const dir = "p/red/set-a"
	root := t.TempDir()
	beside, err := place.Open(root, place.Access{})
	expect.NoError(t, err)
	b := &backedUpSet{state: state.New(), beside: beside, files: map[string]string{}}
	store := func(content []byte) pieces.Piece {
		id := pieces.ID{Upload: 1, Digest: sha256.Sum256(content)}
		file := filepath.Join(root, backup.DataIn(nil, "c", "0123456789ab").Folder, id.Path(dir))
		expect.NoError(t, errors.Join(os.MkdirAll(filepath.Dir(file), 0o700), os.WriteFile(file, content, 0o600)))
		b.files[string(content)] = file
		b.bytes += int64(len(content))
		return pieces.Piece{ID: id, Size: int64(len(content))}
	}
	shared := store([]byte("shared"))
	var set state.DataSet
	for _, own := range []string{"one", "two"} {
		manifest := store(pieces.Manifest{shared, store([]byte(own))}.Encode())
		tree := workload.Tree{Dir: dir, Upload: 1, Manifest: manifest.Digest.String()}
		b.trees = append(b.trees, tree)
		set.Versions = append(set.Versions, state.SetVersion{Tree: tree})
	}
	b.state.Data.Sets = map[string]state.DataSet{"red/a": set}
	return b
}

func (b *backedUpSet) open(t *testing.T) *backup.File {
	var content bytes.Buffer
	header := backup.Header{Cluster: "c", ClusterID: "0123456789ab", Trees: b.trees}
	expect.NoError(t, backup.WriteWith(&content, header, backup.Body{State: b.state}, nil))
	name := filepath.Join(t.TempDir(), "c.backup")
	expect.NoError(t, os.WriteFile(name, content.Bytes(), 0o600))
	f, err := backup.Open(name)
	expect.NoError(t, err)
	return f
}

// inspect leaves out the lacks that every backup has.
func (b *backedUpSet) inspect(t *testing.T, readData bool) BackupContents {
	c, err := InspectBackup(t.Context(), b.open(t), b.beside, readData)
	expect.NoError(t, err)
	all := len(c.Lacks)
	c.Lacks = slices.DeleteFunc(c.Lacks, func(lack string) bool {
		return strings.HasPrefix(lack, "the trends:") || strings.HasPrefix(lack, "the certificate authority:")
	})
	expect.Equal(t, "lacks of the trends and the certificate authority", all-len(c.Lacks), 2)
	return c
}

type unreadablePlace struct{ place.Place }

func (unreadablePlace) Walk(context.Context, string, func(string, int64)) error {
	return errors.New("no access")
}

func TestAnInspectionCountsASharedPieceOnce(t *testing.T) {
	b := newBackedUpSet(t)
	expect.Equal(t, "contents", b.inspect(t, true), BackupContents{Versions: 2, Bytes: b.bytes, Lacks: []string{}, Datasets: backup.Complete})
}

func TestAnInspectionSaysWhyASetIsLacking(t *testing.T) {
	for name, c := range map[string]struct {
		harm     func(*backedUpSet) error
		readData bool
		datasets backup.Datasets
		versions int64
		says     string
	}{
		"a missing piece": {func(b *backedUpSet) error { return os.Remove(b.files["one"]) },
			false, backup.Incomplete, 1, "-data beside the backup does not have them, or not yet"},
		"a corrupt piece": {func(b *backedUpSet) error { return os.WriteFile(b.files["one"], []byte("eno"), 0o600) },
			true, backup.Incomplete, 1, "-data beside the backup, they are corrupt or missing"},
		"a backup without data": {func(b *backedUpSet) error { b.trees = nil; return os.Remove(b.files["shared"]) },
			false, backup.Omitted, 0, "sluice cluster snapshot create takes a backup with them"},
		"an unreadable folder": {func(b *backedUpSet) error { b.beside = unreadablePlace{b.beside}; return nil },
			false, backup.Unknown, 0, "-data cannot be read: no access"},
	} {
		b := newBackedUpSet(t)
		expect.NoError(t, c.harm(b))
		got := b.inspect(t, c.readData)
		expect.Equal(t, name+": datasets and whole versions", []any{got.Datasets, got.Versions}, []any{c.datasets, c.versions})
		expectOne(t, name, got.Lacks, "the files of red's set a")
		expectOne(t, name, got.Lacks, c.says)
	}
}

func TestAnInspectionNamesFilesInABucketAndMissingCode(t *testing.T) {
	b := newBackedUpSet(t)
	inBucket := workload.Tree{Bucket: true, Dir: "p/red/set-b", Manifest: "m"}
	b.state.Data.Sets["red/b"] = state.DataSet{Versions: []state.SetVersion{{Tree: inBucket}}}
	expectOne(t, "with a bucket", b.inspect(t, false).Lacks, "the files of red's set b: the bucket has them")

	b = newBackedUpSet(t)
	b.state.Jobs.Put(7, state.Job{ID: 7, Phase: workload.Queued, Spec: workload.Spec{Run: workload.Run{Code: strings.Repeat("a", 64)}}})
	expectOne(t, "without a job's code", b.inspect(t, false).Lacks, "the code of job 7")
}

func TestARestoreWithoutItsDataSaysWhereToFindIt(t *testing.T) {
	b, dir := newBackedUpSet(t), t.TempDir()
	expect.NoError(t, os.Mkdir(filepath.Join(dir, inventory.BooksDir), 0o700))
	expectOne(t, "a backup with data", directoryLacks(t.Context(), dir, b.open(t)), "put it beside the backup and restore again")
	b.trees = nil
	want := "the files of red's set a: let a former server join again, or copy its folder " + inventory.StoreDir + " into " + dir +
		"; otherwise upload them again"
	expect.Equal(t, "a backup without data", directoryLacks(t.Context(), dir, b.open(t)), []string{want})
}
