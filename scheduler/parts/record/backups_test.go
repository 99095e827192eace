package record

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/part"
	"github.com/sluice-project/sluice/scheduler/store/backup"
	"github.com/sluice-project/sluice/scheduler/store/backup/place"
	"github.com/sluice-project/sluice/scheduler/store/history"
	"github.com/sluice-project/sluice/scheduler/store/raftlog"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/pieces"
)

// backupRig is a lone leader with a backup location, for a test in virtual time.
type backupRig struct {
	place.Place
	t       *testing.T
	state   *state.State
	service *Service
	plan    BackupPlan
	began   time.Time
	deposed atomic.Bool
	pieces  map[pieces.Digest][]byte // The servers hold these.
	// The location denies reading, writing or removing the files whose names contain these texts.
	unreadable, unwritable, unremovable string
}

// rigGroup keeps the methods of the group apart from those of the location.
type rigGroup struct {
	Group
	rig *backupRig
}

func (g rigGroup) View() *state.View           { return g.rig.state.View() }
func (g rigGroup) Leads() bool                 { return !g.rig.deposed.Load() }
func (rigGroup) Barrier(context.Context) error { return nil }
func (rigGroup) Stats() raftlog.Stats          { return raftlog.Stats{} }

func denial(name, text string) error {
	if text != "" && strings.Contains(name, text) {
		return fs.ErrPermission
	}
	return nil
}

func (r *backupRig) Get(ctx context.Context, name string, w io.Writer) error {
	if err := denial(name, r.unreadable); err != nil {
		return err
	}
	return r.Place.Get(ctx, name, w)
}

func (r *backupRig) Put(ctx context.Context, name, path string) error {
	if err := denial(name, r.unwritable); err != nil {
		return err
	}
	return r.Place.Put(ctx, name, path)
}

func (r *backupRig) Remove(ctx context.Context, name string) error {
	if err := denial(name, r.unremovable); err != nil {
		return err
	}
	return r.Place.Remove(ctx, name)
}

// withBackupRig runs a test against a plan that keeps two hourly backups.
func withBackupRig(t *testing.T, test func(*testing.T, *backupRig)) {
	synctest.Test(t, func(t *testing.T) {
		h, err := history.Open(t.TempDir())
		expect.NoError(t, err)
		defer h.Close()
		m := newMachine("s1", h, func(err error) { t.Error(err) })
		data, err := state.Encode(state.Command{Version: state.SchemaVersion, Raise: &state.SchemaRaised{To: state.SchemaVersion, New: true}})
		expect.NoError(t, err)
		m.Apply(1, 1, data)
		r := &backupRig{Place: newMount(t), t: t, state: m.state, began: time.Now(), pieces: map[pieces.Digest][]byte{}}
		r.plan = BackupPlan{To: r, Address: "/backup/", Every: time.Hour, Keep: 2}
		env := part.Env{Self: "s1", Cluster: "c", ClusterID: "0123456789ab", Dir: t.TempDir(), Logger: slog.New(slog.DiscardHandler)}
		r.service = New(env, Config{Backup: part.Fixed(r.plan), Pieces: func(string) pieces.Get { return r.getPiece }}, rigGroup{rig: r}, m, nil)
		test(t, r)
	})
}

func (r *backupRig) getPiece(_ context.Context, id pieces.ID, to *bytes.Buffer) error {
	data, held := r.pieces[id.Digest]
	if !held {
		return workload.Errorf(workload.NotFound, "no such piece")
	}
	to.Write(data)
	return nil
}

// addSet gives the cluster a data set of one piece.
func (r *backupRig) addSet(name string) workload.Tree {
	store := func(data []byte) pieces.ID {
		id := pieces.ID{Upload: 1, Digest: sha256.Sum256(data)}
		r.pieces[id.Digest] = data
		return id
	}
	manifest := pieces.Manifest{{ID: store([]byte(name)), Size: int64(len(name))}}
	set := state.SetName{Tenant: "default", Name: name}
	r.state.Data.Prefix = "p"
	tree := workload.Tree{Dir: r.state.Data.SetDir(set), Upload: 1, Manifest: store(manifest.Encode()).Digest.String()}
	sets := map[string]state.DataSet{set.SetKey(): {Versions: []state.SetVersion{{Tree: tree}}}}
	maps.Copy(sets, r.state.Data.Sets)
	r.state.Data.Sets = sets
	return tree
}

// files names the backups by their hours since the start, and the marks of failures likewise.
func (r *backupRig) files() string {
	files, err := r.List(r.t.Context(), "")
	expect.NoError(r.t, err)
	var texts []string
	for _, file := range files {
		plain, failed := strings.CutSuffix(strings.TrimPrefix(file, "."), failedSuffix)
		if name, isBackup := backup.ParseName(plain); isBackup {
			texts = append(texts, fmt.Sprintf("%.0fh%s", name.Taken.Sub(r.began).Hours(), map[bool]string{true: "-failed"}[failed]))
		}
	}
	slices.Sort(texts)
	return strings.Join(texts, " ")
}

// passAt makes a pass so many hours after the start, and compares its outcome.
func (r *backupRig) passAt(s *schedule, hours float64, wantErr bool, wantFiles string) {
	r.t.Helper()
	time.Sleep(time.Until(r.began.Add(time.Duration(hours * float64(time.Hour)))))
	if _, err := s.pass(r.t.Context()); (err != nil) != wantErr || r.files() != wantFiles {
		r.t.Fatalf("after %v hours: got the files %q and the error %v, want %q and an error: %t", hours, r.files(), err, wantFiles, wantErr)
	}
}

func (r *backupRig) nameAt(hours int) string {
	return backup.Name{Cluster: "c", Taken: r.began.Add(time.Duration(hours) * time.Hour).UTC(), ClusterID: r.service.ClusterID}.String()
}

func TestABackupIsTakenWhenItIsDueAndReplacesTheOldest(t *testing.T) {
	withBackupRig(t, func(t *testing.T, r *backupRig) {
		s := r.service.newSchedule(r.plan)
		r.passAt(s, 0, false, "0h")
		r.passAt(r.service.newSchedule(r.plan), 0.9, false, "0h")
		r.passAt(s, 1, false, "0h 1h")
		r.passAt(s, 2, false, "1h 2h")
		r.unwritable = backup.NamePrefix
		r.passAt(s, 3, true, "1h 2h")
	})
}

func TestABackupThatWasNotReadBackIsReadAgainAndNotTakenAgain(t *testing.T) {
	withBackupRig(t, func(t *testing.T, r *backupRig) {
		s := r.service.newSchedule(r.plan)
		r.unreadable = r.nameAt(0)
		r.passAt(s, 0, true, "0h 0h-failed")
		r.unreadable = ""
		r.passAt(s, 0.9, false, "0h")
	})
}
