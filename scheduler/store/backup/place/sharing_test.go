package place

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func everything(string) bool { return true }

// groupForTest is a group to which this user may give files. Root takes one that is not its own.
func groupForTest() int {
	if os.Geteuid() == 0 {
		return 2900
	}
	return os.Getegid()
}

func expectMode(t *testing.T, file string, mode fs.FileMode, group int) {
	t.Helper()
	info, err := os.Stat(file)
	expect.NoError(t, err)
	_, gid := ownersOf(info)
	expect.Equal(t, "mode and group of "+file, fmt.Sprint(info.Mode().Perm(), gid), fmt.Sprint(mode, group))
}

func TestAGroupSharesOldAndNewFiles(t *testing.T) {
	private := newFolder(t.TempDir())
	group := groupForTest()
	shared := WithGroup(private, strconv.Itoa(group))
	expect.NoError(t, private.Write(t.Context(), "old/piece", strings.NewReader("x")))
	expect.NoError(t, private.Write(t.Context(), "notes", strings.NewReader("x")))
	expect.NoError(t, shared.Write(t.Context(), "new/piece", strings.NewReader("x")))
	expectMode(t, private.path("old"), 0o700, os.Getegid())
	expectMode(t, private.path("new"), 0o770, group)
	expectMode(t, private.path("new/piece"), 0o660, group)

	expect.NoError(t, CheckAccess(t.Context(), shared, func(name string) bool { return name != "notes" }, func() {}))
	expectMode(t, private.path("old"), 0o770, group)
	expectMode(t, private.path("old/piece"), 0o660, group)
	expectMode(t, private.path("notes"), 0o600, os.Getegid())
}

func TestAnUnknownGroupLeavesFilesPrivate(t *testing.T) {
	f := newFolder(t.TempDir())
	f.group = "no-such-group"
	expect.NoError(t, f.Write(t.Context(), "backup", strings.NewReader("x")))
	expectMode(t, f.path("backup"), 0o600, os.Getegid())
	if err := CheckAccess(t.Context(), f, everything, func() {}); err == nil || !strings.Contains(err.Error(), f.group) {
		t.Errorf("got %v, want an error that names the group", err)
	}
}

// withoutPrivileges runs work on a thread to which permissions apply even if it is root's. The thread ends with it.
func withoutPrivileges(work func() error) error {
	done := make(chan error)
	go func() {
		runtime.LockOSThread()
		var none [2]unix.CapUserData
		err := unix.Capset(&unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}, &none[0])
		if err == nil {
			err = work()
		}
		done <- err
	}()
	return <-done
}

func TestAccessIsCheckedBelowTheFolder(t *testing.T) {
	for name, mode := range map[string]fs.FileMode{"data/set": 0o500, "data/set/piece": 0o200} {
		f := newFolder(t.TempDir())
		expect.NoError(t, f.Write(t.Context(), "data/set/piece", strings.NewReader("x")))
		expect.NoError(t, os.Chmod(f.path(name), mode))
		top, err := os.Stat(f.dir)
		expect.NoError(t, err)
		check := accessCheck{folder: f, ours: everything, progress: func() {}}
		err = f.explainError(withoutPrivileges(func() error { return check.visitDir(t.Context(), ".", top) }))
		if !errors.Is(err, fs.ErrPermission) || !strings.Contains(err.Error(), name+":") || !strings.Contains(workload.NextOf(err), "chgrp -R") {
			t.Errorf("got %v with the advice %q, want a denial of %s that advises chgrp", err, workload.NextOf(err), name)
		}
		expect.NoError(t, os.Chmod(f.path(name), 0o700))
	}
}

// A pipe without a writer blocks its reader as a hung mount does.
func TestAHungCallEndsWithItsContext(t *testing.T) {
	f := newFolder(t.TempDir())
	pipe := filepath.Join(f.dir, "hung")
	expect.NoError(t, unix.Mkfifo(pipe, 0o600))
	ctx, cancel := context.WithCancel(t.Context())
	go func() {
		for len(f.calls) == 0 {
			runtime.Gosched()
		}
		cancel()
	}()
	if err := f.Get(ctx, "hung", io.Discard); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v, want %v", err, context.Canceled)
	}
	writer, err := os.OpenFile(pipe, os.O_RDWR, 0)
	expect.NoError(t, err)
	expect.NoError(t, writer.Close())
}

func TestABucketHasNoGroupAndNoOwners(t *testing.T) {
	var bucket Place = &Bucket{}
	expect.Equal(t, "with a group", WithGroup(bucket, "staff"), bucket)
	expect.NoError(t, CheckAccess(t.Context(), bucket, everything, nil))
}

func TestACheckCountsEveryEntryAndLeavesUnfinishedFilesAlone(t *testing.T) {
	private, group := newFolder(t.TempDir()), groupForTest()
	const unfinished = ".backup" + partSuffix
	for name, gid := range map[string]int{unfinished: os.Getegid(), "narrow": group, "wide": os.Getegid()} {
		expect.NoError(t, errors.Join(os.WriteFile(private.path(name), nil, 0o600), os.Chown(private.path(name), -1, gid)))
	}
	expect.NoError(t, os.Chmod(private.path("wide"), 0o660))
	entries := 0
	expect.NoError(t, CheckAccess(t.Context(), WithGroup(private, strconv.Itoa(group)), everything, func() { entries++ }))
	expect.Equal(t, "entries", entries, 3)
	expectMode(t, private.path(unfinished), 0o600, os.Getegid())
	expectMode(t, private.path("narrow"), 0o660, group)
	expectMode(t, private.path("wide"), 0o660, group)
}
