package main

import (
	"errors"
	"io/fs"
	"net"
	"net/netip"
	"os"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/sluice-project/sluice/proto/client"
	"github.com/sluice-project/sluice/workload"
)

// sysroot is where the units of a machine read their settings and keep their data. A test has
// a root of its own.
type sysroot struct{ root string }

const (
	agentSettings = "/etc/sluice/agent.env"
	etcdSettings  = "/etc/default/etcd" // as Debian's unit of etcd reads them
	serverData    = "/var/lib/sluice/server"
	etcdAccount   = "etcd"
)

func (p sysroot) at(path string) string { return filepath.Join(p.root, path) }

// mine refuses who may not write there, before anything is written.
func (p sysroot) mine() error {
	if p.root == "" && os.Geteuid() != 0 {
		return workload.Errorf(workload.Denied, "this sets up the machine: only root may").Hint("type it with sudo")
	}
	return nil
}

// give makes a file or folder an account's own, with all that is in it.
func (p sysroot) give(path, account string) error {
	if p.root != "" || account == "" {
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
func (p sysroot) has(etcd bool) error {
	accounts := []string{serverAccount}
	if etcd {
		accounts = append(accounts, etcdAccount)
	}
	for _, account := range accounts {
		if _, err := user.Lookup(account); err != nil && p.root == "" {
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
	settings   bool // text is added to what is there
}

// write makes all files, or leaves everything as it was.
func (p sysroot) write(files []file) (err error) {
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
		path, mode, text := p.at(f.path), fs.FileMode(0o600), []byte(f.text)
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
				mode, text = was.mode, append(lineEnded(old), text...)
			}
		}
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			return err
		}
		before = append(before, was)
		if err := errors.Join(os.WriteFile(path, text, mode), os.Chmod(path, mode), p.give(path, f.account)); err != nil {
			return err
		}
	}
	return nil
}

// lineEnded ends the last line of a text that has any.
func lineEnded(text []byte) []byte {
	if len(text) > 0 && text[len(text)-1] != '\n' {
		return append(text, '\n')
	}
	return text
}

// setting is a line of a unit's settings.
type setting struct{ key, value string }

// settings adds lines to a file of them. Where another value stands already a person has to
// decide: it may be in use.
func (p sysroot) settings(path string, add ...setting) (file, error) {
	f := file{path: path, settings: true, public: path == etcdSettings}
	text, err := os.ReadFile(p.at(path))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return f, err
	}
	set := map[string]string{}
	for line := range strings.Lines(string(text)) {
		if key, value, ok := strings.Cut(strings.TrimSpace(line), "="); ok && !strings.HasPrefix(key, "#") {
			set[key] = strings.Trim(value, `"'`)
		}
	}
	for _, s := range add {
		switch old, is := set[s.key]; {
		case s.value == "" || is && old == s.value:
		case is:
			return f, workload.Errorf(workload.Conflict, "%s sets %s to %q already", path, s.key, old).Hint("take that line out if this machine is to be set up anew")
		default:
			f.text += s.key + "=" + s.value + "\n"
		}
	}
	return f, nil
}

// seat is one server of a cluster that is being set up: each machine works it out alike from
// the same list.
type seat struct{ id, host string }

// listen is where this machine listens for a port: at the address it is known by, where that
// is one of its own, else at all.
func (s seat) listen(port string) string {
	if ip := net.ParseIP(s.host); ip != nil {
		if own, err := net.InterfaceAddrs(); err == nil && slices.ContainsFunc(own, func(a net.Addr) bool {
			n, ok := a.(*net.IPNet)
			return ok && (n.IP.Equal(ip) || ip.IsLoopback() && n.IP.IsLoopback())
		}) {
			return net.JoinHostPort(s.host, port)
		}
	}
	return ":" + port
}

// seats names servers by the first part of their host names, or s1, s2 and so on.
func seats(hosts []string) ([]seat, error) {
	list, byName := make([]seat, len(hosts)), map[string]bool{}
	for i, h := range hosts {
		h = strings.TrimSpace(h)
		if _, err := client.Addresses(h); err != nil || strings.ContainsRune(h, ',') {
			return nil, usagef("%q is neither a name nor an address of a server", clean(h))
		}
		if _, port, err := net.SplitHostPort(h); err == nil && port != "" {
			return nil, usagef("%q has a port; servers that are set up this way listen on 7070", h).Hint("SLUICE_GRPC in %s sets another, for a server that is set up by hand", serverSettings)
		}
		if slices.ContainsFunc(list[:i], func(s seat) bool { return s.host == h }) {
			return nil, usagef("%s is named twice", h)
		}
		h = strings.TrimSuffix(strings.TrimPrefix(h, "["), "]")
		label, _, _ := strings.Cut(strings.ToLower(h), ".")
		if _, err := netip.ParseAddr(h); err == nil || !workload.ValidName(label) {
			label = ""
		}
		list[i], byName[label] = seat{label, h}, true
	}
	if len(byName) < len(list) || byName[""] {
		for i := range list {
			list[i].id = "s" + strconv.Itoa(i+1)
		}
	}
	return list, nil
}

// addrs are the servers as clients and nodes name them.
func addrs(list []seat) string {
	all := make([]string, len(list))
	for i, s := range list {
		all[i] = net.JoinHostPort(s.host, "7070")
	}
	return strings.Join(all, ",")
}
