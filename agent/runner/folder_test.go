package runner

import (
	"bytes"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/agent/runner/shim"
	"github.com/sluice-project/sluice/workload"
)

// withFolder gives a job its folder, as the agent does.
func withFolder(t *testing.T, r *Runner, s Spec, job workload.JobID, first bool) Spec {
	t.Helper()
	folder, err := r.FolderOf(s, job)
	if err == nil {
		_, err = folder.Begin(1, first, "")
	}
	if err != nil {
		t.Fatal(err)
	}
	s.Folder, s.Cache = folder.Dir, true
	return s
}

func TestFolderHasOnePathAndTheAccountAName(t *testing.T) {
	b := newBorder(t)
	const script = `echo x >>notes; echo x >>$HOME/.cache/notes; echo x >>$HOME/.cache/pip/notes
echo $PWD $HOME $(id -un) $(cat notes $XDG_CACHE_HOME/notes $XDG_CACHE_HOME/pip/notes)`
	const place = "/var/tmp/sluice-job/work /var/tmp/sluice-job/home "
	for i, tt := range []struct {
		tenant  workload.TenantName
		job     workload.JobID
		image   string
		profile workload.Profile
		want    string
	}{
		{"red", 1, "", "", "x x x"},
		{"red", 1, b.image, "", "x x x x x x"},
		{"red", 2, "", workload.ProfileStrict, "x x x x x"},
		{"blue", 3, "", "", "x x x"},
	} {
		s := b.job(tt.tenant, script)
		s.Image, s.Profile = tt.image, tt.profile
		account, _ := b.accountOf(s)
		if got, want := b.run(withFolder(t, b.Runner, s, tt.job, false)), place+account.name+" "+tt.want+"\n"; got != want {
			t.Errorf("run %d: got %q, want %q", i, got, want)
		}
	}
}

func TestFolderMovesAndExpires(t *testing.T) {
	var folders [2]Folder
	var r *Runner
	for i := range folders {
		r = newRunner(t, filepath.Join(t.TempDir(), "runs"), "")
		r.config.Data = filepath.Dir(r.config.Root)
		folders[i], _ = r.FolderOf(Spec{Tenant: "red"}, 7)
	}
	from, to := folders[0], folders[1]
	if found, err := from.Begin(1, true, ""); found != FoundNothing || err != nil {
		t.Fatalf("got %v, %v; want a new folder", found, err)
	}
	os.WriteFile(filepath.Join(from.Dir, "home", "model"), make([]byte, mib), 0o600)
	var archive bytes.Buffer
	if err := from.Pack(&archive); err != nil {
		t.Fatal(err)
	}
	if err := receiveWhole(to, 2, bytes.NewReader(archive.Bytes()), workload.DiskLimit{Bytes: mib / 2}); err == nil || to.HasCopy(2) {
		t.Errorf("got %v, want a copy beyond the limit refused", err)
	}
	if err := receiveWhole(to, 2, &archive, workload.DiskLimit{}); err != nil {
		t.Fatal(err)
	}
	model := filepath.Join(to.Dir, "home", "model")
	if found, err := to.Begin(2, false, ""); found != FoundCopy || err != nil || !exists(model) {
		t.Fatalf("got %v, %v; want the copy with its model", found, err)
	}

	os.Mkdir(r.Dir("live"), 0o700)
	shim.WriteJSON(r.Dir("live"), shim.SpecFile, shim.Spec{Folder: to.Dir}, false)
	r.SetFilesOrder(&workload.FilesOrder{})
	late := time.Now().Add(DefaultKeepEnded + time.Hour)
	if r.Prune(late, DiskJob{ID: "live", Tenant: "red"}); !exists(model) {
		t.Error("got no model, want a folder in use to stay")
	}
	if r.Prune(time.Now().Add(time.Hour)); !exists(model) {
		t.Error("got no model, want a young folder to stay")
	}
	if r.Prune(late); len(foldersIn(filepath.Dir(to.Dir))) > 0 {
		t.Errorf("got %q, want nothing left of an old folder", foldersIn(filepath.Dir(to.Dir)))
	}
}

func TestRemovedTenantLeavesNoFolder(t *testing.T) {
	r := newRunner(t, filepath.Join(t.TempDir(), "runs"), "")
	r.config.Data = filepath.Dir(r.config.Root)
	old, later := withFolder(t, r, Spec{Tenant: "red"}, 4, true), withFolder(t, r, Spec{Tenant: "red"}, 5, true)
	cache, _ := r.openCache(old)
	if _, err := r.Detach("red", 5); err != nil || exists(old.Folder) || exists(cache) || !exists(later.Folder) {
		t.Errorf("got %q, %v; want only the later job's folder", foldersIn(filepath.Dir(cache)), err)
	}
}

func TestForwardReachesNoOtherServer(t *testing.T) {
	r := newRunner(t, t.TempDir(), "")
	need(t, r, "a pid namespace", r.Available().PIDs && r.Available().Mounts)
	colleague, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer colleague.Close()
	null, err := os.OpenFile(os.DevNull, os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer null.Close()
	start(t, r, spec("w1", time.Hour, "sleep", "900"))
	_, err = r.Exec("w1", shim.Command{Argv: shim.Forward(colleague.Addr().(*net.TCPAddr).Port)}, false, null, null, null)
	if err == nil || !strings.Contains(err.Error(), "belongs to another job or program") {
		t.Errorf("got %v, want a refusal", err)
	}
	r.Stop("w1", 0, -1)
	end(t, r)
}
