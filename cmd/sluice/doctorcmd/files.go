package doctorcmd

import (
	"bufio"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"github.com/sluice-project/sluice/scheduler/parts/doctor"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/display"
)

// The packaged server runs under its own account but is set up by root, whose files are often
// readable by root alone. The server then exits at startup with nothing but "permission denied".
// The checks in this file find such files.

// readSettings are the environment variables that name files or folders which a server must read.
// writeSettings are those that name folders which it must also write.
var (
	readSettings  = []string{"SLUICE_CA_DIR", "SLUICE_ETCD_CACERT", "SLUICE_ETCD_CERT", "SLUICE_ETCD_KEY", "SLUICE_HTTP_CERT", "SLUICE_HTTP_KEY"}
	writeSettings = []string{"SLUICE_DATA_DIR"}
)

// account is a user with its groups, as file permissions see it.
type account struct {
	uid    uint32
	groups []uint32
}

func lookupAccount(name string) (account, error) {
	u, err := user.Lookup(name)
	if err != nil {
		return account{}, err
	}
	ids, err := u.GroupIds()
	if err != nil {
		return account{}, err
	}
	w := account{}
	for i, id := range append([]string{u.Uid}, ids...) {
		n, err := strconv.ParseUint(id, 10, 32)
		if err != nil {
			return account{}, err
		}
		if i == 0 {
			w.uid = uint32(n)
		} else {
			w.groups = append(w.groups, uint32(n))
		}
	}
	return w, nil
}

// hasAccess reports whether the account has the given rwx permissions on a file.
func (w account) hasAccess(info fs.FileInfo, rights fs.FileMode) bool {
	st, ok := info.Sys().(*syscall.Stat_t)
	switch mode := info.Mode().Perm(); {
	case !ok || w.uid == 0:
		return true
	case st.Uid == w.uid:
		return mode>>6&rights == rights
	case slices.Contains(w.groups, st.Gid):
		return mode>>3&rights == rights
	default:
		return mode&rights == rights
	}
}

// firstObstacle names the first part of a path that keeps the account from using it. It returns ""
// if there is none.
func (w account) firstObstacle(path string, rights fs.FileMode) (obstacle string, err error) {
	path = filepath.Clean(path)
	for i := 1; i <= len(path); i++ {
		if i < len(path) && path[i] != '/' {
			continue
		}
		part, want := path[:i], fs.FileMode(1)
		if i == len(path) {
			want = rights
		}
		info, err := os.Stat(part)
		if err != nil {
			return "", err
		}
		if info.IsDir() {
			want |= 1
		}
		if !w.hasAccess(info, want) {
			return part, nil
		}
	}
	return "", nil
}

// checkServerFiles checks that this machine's server can use the files that its settings name.
func checkServerFiles(c doctor.Checkup, settingsFile, accountName string) {
	f, err := os.Open(settingsFile)
	if errors.Is(err, fs.ErrNotExist) {
		return // This machine has no packaged server.
	}
	if err != nil {
		c.Warn("settings", "run sluice doctor as root", "cannot be read: %s", err)
		return
	}
	defer f.Close()
	w, err := lookupAccount(accountName)
	if err != nil {
		c.Warn("settings", "systemd-sysusers sluice.conf: docs/admin/install.md#install-without-packages",
			"the systemd unit's account %s does not exist", accountName)
		return
	}
	seen, bad := 0, 0
	lines := bufio.NewScanner(f)
	for lines.Scan() {
		key, value, ok := strings.Cut(strings.TrimSpace(lines.Text()), "=")
		value = strings.Trim(value, `"'`)
		write := slices.Contains(writeSettings, key)
		if !ok || value == "" || (!write && !slices.Contains(readSettings, key)) {
			continue
		}
		seen++
		rights, word := fs.FileMode(4), "read"
		if write {
			rights, word = 6, "write"
		}
		at, err := w.firstObstacle(value, rights)
		switch {
		case errors.Is(err, fs.ErrNotExist):
			bad++
			c.Fail("settings", "create the file, or correct "+settingsFile, "%s names %s, which is not there", key, value)
		case err != nil:
			bad++
			c.Warn("settings", "run sluice doctor as root", "%s: %s", key, err)
		case at != "":
			bad++
			c.Fail("settings", suggestAccessFix(at, filepath.Clean(value), accountName, write),
				"the account %s cannot %s %s, which %s names, because of the permissions of %s", accountName, word, value, key, at)
		}
	}
	if err := lines.Err(); err != nil {
		c.Warn("settings", "rewrite the file", "cannot read all of %s: %s", settingsFile, err)
	} else if bad == 0 && seen > 0 {
		c.OK("settings", "the account %s can use the %s that %s names", accountName, display.Count(int64(seen), "file"), settingsFile)
	}
}

// suggestAccessFix returns the shell command that gives an account access to a path. It changes
// owners and permissions only in Sluice's own folders, because a key elsewhere may belong to
// another service too, and a folder above it may be /root.
func suggestAccessFix(obstacle, path, accountName string, write bool) string {
	inSluiceDir := func(path string) bool {
		return strings.HasPrefix(path, "/etc/sluice/") || strings.HasPrefix(path, "/var/lib/sluice/")
	}
	switch info, err := os.Stat(path); {
	case obstacle == path && inSluiceDir(path):
		return fmt.Sprintf("chown -R %s: %s", accountName, workload.ShellQuote(path))
	case obstacle != path && inSluiceDir(obstacle+"/"):
		return "chmod o+x " + workload.ShellQuote(obstacle)
	case write || err != nil || info.IsDir():
		return fmt.Sprintf("name a folder that belongs to %s, such as one below /var/lib/sluice", accountName)
	}
	return fmt.Sprintf("install -o %s -m 400 %s /etc/sluice/, and name that copy", accountName, workload.ShellQuote(path))
}
