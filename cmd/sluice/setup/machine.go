package setup

import (
	"errors"
	"io/fs"
	"os"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/sluice-project/sluice/scheduler/durable"
	"github.com/sluice-project/sluice/workload"
)

// Machine is where the units of a machine read their settings and keep their data. Root is empty
// for this machine. Below another root, files keep their owner and no account has to exist.
type Machine struct{ Root string }

// The places and accounts that the packaged units use.
const (
	ServerSettings = "/etc/sluice/server.env"
	AgentSettings  = "/etc/sluice/agent.env"
	EtcdSettings   = "/etc/default/etcd" // as Debian's unit of etcd reads them
	ServerData     = "/var/lib/sluice/server"
	AgentData      = "/var/lib/sluice/agent"
	ServerAccount  = "sluice"
	etcdAccount    = "etcd"
)

func (m Machine) at(path string) string { return filepath.Join(m.Root, path) }

// Writable refuses a caller who may not write there. It precedes every step.
func (m Machine) Writable() error {
	if m.Root == "" && os.Geteuid() != 0 {
		return workload.Errorf(workload.Denied, "this sets up the machine: only root may").Hint("type it with sudo")
	}
	return nil
}

// give makes a file or folder an account's own, with all that is in it.
func (m Machine) give(path, account string) error {
	if m.Root != "" || account == "" {
		return nil
	}
	u, err := user.Lookup(account)
	if err != nil {
		return noAccount(account)
	}
	uid, err := strconv.Atoi(u.Uid)
	if err != nil {
		return err
	}
	gid, err := strconv.Atoi(u.Gid)
	if err != nil {
		return err
	}
	return filepath.WalkDir(path, func(file string, _ fs.DirEntry, err error) error {
		if err == nil {
			err = os.Lchown(file, uid, gid)
		}
		return err
	})
}

// has checks that there are the accounts under which a server's units run.
func (m Machine) has(etcd bool) error {
	accounts := []string{ServerAccount}
	if etcd {
		accounts = append(accounts, etcdAccount)
	}
	for _, account := range accounts {
		if _, err := user.Lookup(account); err != nil && m.Root == "" {
			return noAccount(account)
		}
	}
	return nil
}

func noAccount(name string) error {
	e := workload.Errorf(workload.NotFound, "there is no account %s on this machine, under which the unit runs", name)
	if name == etcdAccount {
		return e.Hint("apt install etcd-server; or name an etcd that you have: --etcd https://HOST:2379")
	}
	return e.Hint("install the package sluice-server first")
}

// file is one that a machine is set up with.
type file struct {
	path, text string
	account    string // whose it is, and who alone reads it; empty: root's
	public     bool
	settings   bool // it keeps its mode
}

// write makes all files, or leaves everything as it was.
func (m Machine) write(files []file) (err error) {
	type kept struct {
		path string
		text []byte // nil: there was none
		mode fs.FileMode
	}
	var before []kept
	defer func() {
		if err == nil {
			return
		}
		for _, k := range slices.Backward(before) {
			if k.text == nil {
				err = errors.Join(err, os.RemoveAll(k.path))
			} else {
				err = errors.Join(err, os.WriteFile(k.path, k.text, k.mode))
			}
		}
	}()
	for _, f := range files {
		path, mode, text := m.at(f.path), fs.FileMode(0o600), []byte(f.text)
		if f.public {
			mode = 0o644
		}
		was := kept{path: path, mode: mode}
		old, err := os.ReadFile(path)
		switch {
		case errors.Is(err, fs.ErrNotExist):
		case err != nil:
			return err
		default:
			info, err := os.Stat(path)
			if err != nil {
				return err
			}
			was.text, was.mode = append([]byte{}, old...), info.Mode().Perm()
			if f.settings {
				mode = was.mode
			}
		}
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			return err
		}
		before = append(before, was)
		if err := errors.Join(durable.WriteFile(path, text, mode), os.Chmod(path, mode), m.give(path, f.account)); err != nil {
			return err
		}
	}
	return nil
}

// setting is a line of a unit's settings.
type setting struct{ key, value string }

func settingIn(line string) (setting, bool) {
	key, value, ok := strings.Cut(strings.TrimSpace(line), "=")
	return setting{key, strings.Trim(value, `"'`)}, ok && !strings.HasPrefix(key, "#")
}

// Settings reads a file of a unit's settings. A file that is not there has none.
func (m Machine) Settings(path string) (map[string]string, error) {
	text, err := os.ReadFile(m.at(path))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	set := map[string]string{}
	for line := range strings.Lines(string(text)) {
		if s, ok := settingIn(line); ok {
			set[s.key] = s.value
		}
	}
	return set, nil
}

// edit is settings or rewrite.
type edit func(path string, set ...setting) (file, error)

// settings adds lines to a file of them. Where another value stands already a person has to
// decide: it may be in use.
func (m Machine) settings(path string, add ...setting) (file, error) {
	have, err := m.Settings(path)
	if err != nil {
		return file{}, err
	}
	add = slices.DeleteFunc(slices.Clone(add), func(s setting) bool { return s.value == "" })
	for _, s := range add {
		if old, is := have[s.key]; is && old != s.value {
			return file{}, workload.Errorf(workload.Conflict, "%s sets %s to %q already", path, s.key, old).Hint("take that line out if this machine is to be set up again")
		}
	}
	return m.rewrite(path, add...)
}

// rewrite gives settings other values, and takes out those whose value is empty. All other lines stay.
func (m Machine) rewrite(path string, set ...setting) (file, error) {
	f := file{path: path, settings: true, public: path == EtcdSettings}
	text, err := os.ReadFile(m.at(path))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return f, err
	}
	stays := map[string]bool{}
	for line := range strings.Lines(string(text)) {
		old, ok := settingIn(line)
		if ok && slices.ContainsFunc(set, func(s setting) bool { return s.key == old.key && s != old }) {
			continue
		}
		stays[old.key] = ok
		f.text += strings.TrimSuffix(line, "\n") + "\n"
	}
	for _, s := range set {
		if s.value != "" && !stays[s.key] {
			f.text += s.key + "=" + s.value + "\n"
		}
	}
	return f, nil
}
