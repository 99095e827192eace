package runner

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/sluice-project/sluice/agent/runner/shim"
	"github.com/sluice-project/sluice/workload"
)

func TestANamedUserGetsItsGroups(t *testing.T) {
	b := newBorder(t)
	project := folderIn(t, "/var", 0o770|os.ModeSetgid)
	if err := os.Chown(project, 0, 4242); err != nil {
		t.Fatal(err)
	}
	for i, c := range []struct {
		profile workload.Profile
		image   string
	}{{workload.ProfileOpen, ""}, {workload.ProfileTraining, ""}, {workload.ProfileTraining, b.image}} {
		s := b.job("red", "echo x >"+project+"/x && echo written")
		s.User, s.Groups, s.Profile, s.Image = "nobody", []string{"4242"}, c.profile, c.image
		s.Mounts = []workload.Mount{{Host: project, Path: project}}
		_, err := b.saving(&s, fmt.Sprint(project, "/saves", i), 1, "e1")
		if got := b.run(s); err != nil || got != "written\n" {
			t.Errorf("%+v: got %q (%v), want written", c, got, err)
		}
	}
	got := missingGroupNotice(shim.Reach{Switch: true, UID: 7, GID: 7}, []string{os.DevNull, project})
	if want := project + " needs the group 4242"; !strings.Contains(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestBadGroups(t *testing.T) {
	for group, want := range map[string]string{"root": "is root's", "00": "is root's", "no-such-group": "has no group", "-1": "has no group"} {
		if _, err := lookupGroups([]string{group}, false); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: got %v, want %q", group, err, want)
		}
	}
}

func TestOpenGivesNoLessThanTraining(t *testing.T) {
	b := newBorder(t)
	var had unix.Rlimit
	err := unix.Getrlimit(unix.RLIMIT_MEMLOCK, &had)
	if err := errors.Join(err, unix.Setrlimit(unix.RLIMIT_MEMLOCK, &unix.Rlimit{Cur: 64 << 10, Max: had.Max})); err != nil {
		t.Fatal(err)
	}
	defer unix.Setrlimit(unix.RLIMIT_MEMLOCK, &had)
	const script = "ulimit -l; ulimit -n; id -un"
	open := b.job("red", script)
	open.Profile = workload.ProfileOpen
	if got, want := b.run(open), b.run(b.job("red", script)); got != want || !strings.Contains(got, "sluice-") {
		t.Errorf("got %q, want %q with the account's name", got, want)
	}
}
