package scheduler

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"errors"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/part"
	"github.com/sluice-project/sluice/scheduler/recovery"
	"github.com/sluice-project/sluice/scheduler/store/backup"
	"github.com/sluice-project/sluice/scheduler/store/etcd"
	"github.com/sluice-project/sluice/scheduler/store/history"
	"github.com/sluice-project/sluice/test/released"
	"github.com/sluice-project/sluice/test/wait"
	"github.com/sluice-project/sluice/workload"
)

// unpackReleased lays out the directory that a release's server left behind: a demo that ran
// for some hours of its market.
func unpackReleased(t *testing.T, release released.Release, dir string) {
	t.Helper()
	z, err := gzip.NewReader(bytes.NewReader(release.Read(t, "server.tar.gz")))
	if err != nil {
		t.Fatal(err)
	}
	for r := tar.NewReader(z); ; {
		h, err := r.Next()
		if errors.Is(err, io.EOF) {
			return
		}
		if err != nil {
			t.Fatal(err)
		}
		at := filepath.Join(dir, filepath.FromSlash(h.Name))
		if h.Typeflag == tar.TypeDir {
			if err := os.MkdirAll(at, 0o700); err != nil {
				t.Fatal(err)
			}
			continue
		}
		data, err := io.ReadAll(r)
		if err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(at, data, 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

func releasedBackup(t *testing.T, release released.Release) *backup.File {
	t.Helper()
	file := filepath.Join(t.TempDir(), "backup")
	if err := os.WriteFile(file, release.Read(t, "backup"), 0o600); err != nil {
		t.Fatal(err)
	}
	f, err := backup.Open(file)
	if err != nil {
		t.Fatal(err)
	}
	return f
}

// A server goes on from the data of the released program: jobs, orders, accounts and
// tokens are there, and the history still proves them. It goes on with the commands of that
// program, which could come back, until a person says otherwise.
func TestReleasedDataOpens(t *testing.T) {
	t.Parallel()
	released.Each(t, releasedDataOpens)
}

func releasedDataOpens(t *testing.T, release released.Release) {
	t.Parallel()
	g := newTestGroup(t)
	unpackReleased(t, release, filepath.Join(g.dir, "dev"))
	g.clock, g.store = part.NewClock(workload.Instant(release.Market), 1), ""
	g.adjust = confirmToday // The recordings get older than a year.
	s := g.start("dev")
	wait.Until(g.t, "it leads and reads its policy", func() bool { return s.leads() && s.cluster.Started() })
	if was := s.machine.View().Agreed(); was != release.Commands {
		t.Errorf("it uses commands of version %d before anybody has raised them from %d", was, release.Commands)
	}
	if err := again(func() error {
		_, err := s.raiseCommands(t.Context(), &sluicev1.RaiseCommandsRequest{WithoutBackup: true})
		return err
	}); err != nil {
		t.Errorf("raised from %d: %v", release.Commands, err)
	}
	wait.Until(g.t, "it uses all commands", func() bool { return s.machine.View().Agreed() == state.SchemaVersion })
	v := s.machine.View()
	var jobs []string
	for _, j := range v.Jobs.All() {
		jobs = append(jobs, string(j.Spec.Name))
	}
	slices.Sort(jobs)
	want := []string{"held", "kept", "small-sweep", "train-moons"}
	if release.Commands >= state.Version14 { // The demo has one more job.
		want = slices.Insert(want, 3, "tables")
	}
	if !slices.Equal(jobs, want) {
		t.Errorf("jobs: got %q, want %q", jobs, want)
	}
	if o, ok := v.Policy.Get(config.Key{Kind: config.KindOverride, Name: "device-a01-0"}); !ok || o.Override.Reason != "its fan is changed" {
		t.Errorf("the order to park a device: %+v", o)
	}
	names := 0
	for _, b := range v.Bearers {
		if b.Name == "ann" {
			names++
		}
	}
	if names != 1 || v.Devices.Len() != 3 {
		t.Errorf("%d tokens of ann and %d devices, want 1 and 3", names, v.Devices.Len())
	}
	p, err := s.record.VerifyHistory(t.Context())
	if err != nil || !p.OK || p.Entries < release.Entries || p.DeviceMillis < workload.HourMillis {
		t.Errorf("the history: %+v, %v; it had %d entries", p, err, release.Entries)
	}
}

// A backup that the released program took is restored.
func TestReleasedBackupIsRestored(t *testing.T) {
	t.Parallel()
	released.Each(t, releasedBackupIsRestored)
}

func releasedBackupIsRestored(t *testing.T, release released.Release) {
	t.Parallel()
	f := releasedBackup(t, release)
	e, err := etcd.Embed(filepath.Join(t.TempDir(), "etcd"), etcd.EmbedOptions{Volatile: true})
	if err != nil {
		t.Fatal(err)
	}
	defer e.Close()
	documents := 0
	for range f.State.Stored().All() { // Orders stay in the state.
		documents++
	}
	r, err := recovery.Restore{ID: "s1", Dir: filepath.Join(t.TempDir(), "s1"), Raft: "127.0.0.1:7071", Etcd: etcd.Options{Endpoints: []string{e.Endpoint()}}}.Restore(t.Context(), f)
	if err != nil || r.Documents != documents || documents == 0 || r.Index <= f.Index {
		t.Errorf("%+v, %v; the backup has %d documents, up to entry %d", r, err, documents, f.Index)
	}
}

// While an upgrade is under way, servers of both programs compare checksums of their states,
// and one that two others contradict ends: the same history has to give the same bytes.
func TestReleasedHistoryGivesTheSameState(t *testing.T) {
	released.Each(t, releasedHistoryGivesTheSameState)
}

// withoutBlockData drops the compressed hours from a saved state, as State.Checksum does. Their bytes depend on the
// version of Go, and the digest beside them covers their content.
func withoutBlockData(saved []byte) []byte {
	return regexp.MustCompile(`("sha256":"[0-9a-f]{64}"),"data":"[^"]*"`).ReplaceAll(saved, []byte("$1"))
}

func releasedHistoryGivesTheSameState(t *testing.T, release released.Release) {
	want := withoutBlockData(bytes.SplitAfter(release.Read(t, "backup"), []byte("\n"))[3]) // as the released program wrote it
	f := releasedBackup(t, release)
	dir := t.TempDir()
	unpackReleased(t, release, dir)
	h, err := history.Open(filepath.Join(dir, "history"))
	if err != nil {
		t.Fatal(err)
	}
	defer h.Close()
	s := state.New()
	for e, err := range h.Read(0) {
		if err != nil {
			t.Fatal(err)
		}
		if e.Index > f.Index {
			break
		}
		c, err := state.Decode(e.Command)
		if err != nil {
			t.Fatal(err)
		}
		s.Apply(e.Index, c)
	}
	var saved bytes.Buffer
	if err := s.Save(&saved); err != nil {
		t.Fatal(err)
	}
	if got := withoutBlockData(saved.Bytes()); !bytes.Equal(got, want) {
		at := 0
		for at < min(len(got), len(want)) && got[at] == want[at] {
			at++
		}
		from := max(0, at-200)
		t.Errorf("after entry %d the states differ at byte %d:\n%s\nthe released program has\n%s", s.Index, at, got[from:min(at+200, len(got))], want[from:min(at+200, len(want))])
	}
}
