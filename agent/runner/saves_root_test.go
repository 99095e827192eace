package runner

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/workload"
)

func TestAnUpgradedNodeSavesWhereTheReleasesLook(t *testing.T) {
	b := newBorder(t)
	absolute := folderIn(t, "/var", 0o755) + "/ckpt/7"
	for dir, at := range map[string]string{"checkpoints/7": b.config.Data + "/checkpoints/7", "results": b.config.Data + "/results", absolute: absolute} {
		b.asRoot = true
		first := b.job("blue", "")
		if _, err := b.saving(&first, dir, 7, "epoch-1"); err != nil || first.Checkpoints != at+"/epoch-1" {
			t.Fatalf("%s: got %q, %v, want %s/epoch-1", dir, first.Checkpoints, err, at)
		}
		first.Argv = []string{"sh", "-c", "echo " + bluesNotes + " > " + first.Checkpoints + "/state"}
		if got := b.run(first); got != "" {
			t.Fatalf("%s: got %q, want a silent job", dir, got)
		}
		stranger := b.job("red", "cat "+first.Checkpoints+"/state")
		if earlier, _ := b.saving(&stranger, dir, 8, "epoch-2"); earlier != nil || strings.Contains(b.run(stranger), bluesNotes) {
			t.Errorf("%s: another tenant got the epochs %q or their files, want nothing", dir, earlier)
		}
		b.asRoot = false // Retiring the behaviour loses nothing.
		again := b.job("blue", "")
		if earlier, err := b.saving(&again, dir, 7, "epoch-3"); err != nil || !slices.Equal(earlier, []string{"epoch-1"}) {
			t.Errorf("%s: got the epochs %q, %v, want epoch-1", dir, earlier, err)
		}
	}
}

func TestAJobBelowAClosedFolderGetsItsEpochsAlone(t *testing.T) {
	b := newBorder(t)
	b.asRoot = true
	place := b.places[1] // It lies below /tmp.
	first, again := b.job("red", "echo saved > "+place+"/epoch-1/state"), b.job("red", "cat "+place+"/epoch-1/state "+place+"/notes")
	if _, err := b.saving(&first, place, 8, "epoch-1"); err != nil {
		t.Fatal(err)
	}
	b.run(first)
	if _, err := b.saving(&again, place, 8, "epoch-2"); err != nil {
		t.Fatal(err)
	}
	again.Keep = []string{place + "/epoch-1"}
	if got := b.run(again); !strings.HasPrefix(got, "saved") || strings.Contains(got, bluesNotes) {
		t.Errorf("got %q, want the job's own state and not the file beside it", got)
	}
}

func TestRootCreatesCheckpointFoldersOnlyInItsOwn(t *testing.T) {
	b := newBorder(t)
	b.asRoot = true
	blue := int(workload.TenantName("blue").Account())
	open, blues, system := folderIn(t, "/var", 0o755), folderIn(t, "/var", 0o755), folderIn(t, "/var", 0o755)
	if err := os.Chown(blues, blue, blue); err != nil {
		t.Fatal(err)
	}
	loose := b.places[1] + "/loose" // Its group could replace a door in it.
	if err := errors.Join(os.Mkdir(loose, 0o775), os.Chmod(loose, 0o775)); err != nil {
		t.Fatal(err)
	}
	was := systemDirs
	t.Cleanup(func() { systemDirs = was })
	systemDirs = append(slices.Clip(was), system)
	if err := os.Symlink(system, open+"/link"); err != nil {
		t.Fatal(err)
	}
	for _, dir := range []string{blues + "/made", system + "/made", open + "/link/made", b.places[0] + "/made", loose + "/made", b.config.Data + "/made", open + "/epoch-9/made"} {
		s := b.job("red", "")
		if _, err := b.saving(&s, dir, 8, "epoch-1"); workload.KindOf(err) != workload.Denied || exists(dir) {
			t.Errorf("%s: got %v, want a refusal and no folder", dir, err)
		}
	}
	for _, dir := range []string{"runs/made", removedDir + "/red", "agent.state", fmt.Sprintf("checkpoints/blue.%d/9", blue)} {
		s := b.job("red", "")
		if _, err := b.saving(&s, dir, 8, "epoch-1"); err != nil || exists(filepath.Join(b.config.Data, dir)) {
			t.Errorf("%s: got %q, %v, want the tenant's own folder", dir, s.Checkpoints, err)
		}
	}
}
