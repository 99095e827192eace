package e2e

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"
)

// A machine is a host of the test's network with an /etc, a /var/lib and processes of its
// own, and a shell in which its commands are typed. In the place of apt and systemctl it has
// scripts that do what packages and units do, accounts included.
type machine struct {
	h     *home
	name  string
	in    io.Writer
	out   *bufio.Reader
	typed []string

	separateEtcd bool
}

const machineSetup = `set -e
cp -a /etc/ssl "$M/etc/" 2>/dev/null || true
mount --bind "$M/etc" /etc
mount --bind "$M/lib" /var/lib
mount --bind "$M/root" /root
mount --bind "$M/bin" /usr/local/bin
mount -t tmpfs none /tmp
hostname "$NAME"
cd /root
set +e
`

// machineApt does what the packages' scripts do.
const machineApt = `#!/bin/bash
set -e
[ "$1" = install ]; shift
for p; do case "$p" in
./sluice_*) ;;
./sluice-server_*) echo 'sluice:x:901:901::/var/lib/sluice/server:/usr/sbin/nologin' >> /etc/passwd; echo 'sluice:x:901:' >> /etc/group
  install -D -m 600 /usr/local/bin/server.env /etc/sluice/server.env; install -d -m 755 /var/lib/sluice ;;
./sluice-agent_*) install -D -m 600 /usr/local/bin/agent.env /etc/sluice/agent.env; install -d -m 755 /var/lib/sluice ;;
etcd-server) echo 'etcd:x:902:902::/var/lib/etcd:/usr/sbin/nologin' >> /etc/passwd; echo 'etcd:x:902:' >> /etc/group
  install -D -m 644 /usr/local/bin/etcd.env /etc/default/etcd; install -d -o 902 -g 902 -m 755 /var/lib/etcd ;;
*) echo "no package $p" >&2; exit 1 ;;
esac; done
`

// machineSystemctl starts what the units start: with their settings, under their accounts,
// and until it listens.
const machineSystemctl = `#!/bin/bash
set -e
start() { # settings account port command...
  local settings=$1 account=$2 port=$3; shift 3
  ( set -a; . "$settings"; set +a; export HOME=/
    set -- setpriv --reuid "$account" --regid "$account" --clear-groups "$@"
    [ "$port" = 0 ] || exec setsid "$@"
    exec setsid bash -c 'until "$@"; do sleep 2; done' unit "$@" ) >> "/root/$(basename "$settings").log" 2>&1 < /dev/null &
  echo $! > "/tmp/$unit.pid"
  until kill -0 -- "-$!" || ! kill -0 $!; do sleep 0.01; done 2>/dev/null # Before setsid, a stop would miss the unit.
  for i in $(seq 900); do
    [ "$port" = 0 ] || [ -n "$NO_WAIT" ] && break
    (exec 3<>"/dev/tcp/$(hostname -f 2>/dev/null || hostname)/$port") 2>/dev/null && return 0
    kill -0 $! 2>/dev/null || { cat "/root/$(basename "$settings").log" >&2; exit 1; }
    sleep 0.1
  done
}
stop() { # signal
  local pid; pid=$(cat "/tmp/$unit.pid" 2>/dev/null) || return 0
  kill "-$1" -- "-$pid" 2>/dev/null || true
  while ps -o stat= -s "$pid" | grep -qv Z; do sleep 0.1; done
  rm "/tmp/$unit.pid"
}
case "$1 $2" in
"stop "*) shift; for unit; do stop TERM; done; exit ;;
"kill "*) shift; for unit; do stop KILL; done; exit ;;
"restart "*) shift; for unit; do stop TERM; done ;;
"disable "*) exit ;;
"enable --now") shift 2 ;;
*) echo "not typed here: $*" >&2; exit 1 ;;
esac
for unit; do case "$unit" in
etcd) export ETCD_DATA_DIR=/var/lib/etcd/default # Without settings it listens on loopback alone.
  start /etc/default/etcd etcd "$(grep -q ETCD_NAME /etc/default/etcd && echo 2379 || echo 0)" /usr/bin/etcd ;;
sluice-server) install -d -o sluice -g sluice -m 700 /var/lib/sluice/server; start /etc/sluice/server.env sluice 7070 sluice server ;;
sluice-agent) # All machines share the kernel's cgroups, and an agent names its own after its directory.
  own=/var/lib/agent-$(echo "$M" | cksum | cut -d' ' -f1)
  [ -d "$own" ] || { mkdir -p /var/lib/sluice/agent "$own"; mount --bind /var/lib/sluice/agent "$own"; }
  export SLUICE_SIM="2xRTX 3080" SLUICE_OWN_ACCOUNTS=false SLUICE_DATA_DIR=$own; start /etc/sluice/agent.env root 0 sluice agent ;;
*) echo "no unit $unit" >&2; exit 1 ;;
esac; done
`

// company gives each machine its name and tells all of them the others'.
func company(t *testing.T, h *home, names ...string) map[string]*machine {
	t.Helper()
	if _, err := exec.LookPath("/usr/bin/etcd"); err != nil {
		t.Skip("package etcd-server is not installed")
	}
	known := "127.0.0.1 localhost\n"
	for _, n := range names {
		known += fmt.Sprintf("%s %s.example.org %s\n", h.address(n), n, n)
	}
	all := map[string]*machine{}
	for _, n := range names {
		dir := h.path("machines", n)
		for _, d := range []string{"etc/default", "lib", "root", "bin"} {
			if err := os.MkdirAll(filepath.Join(dir, d), 0o755); err != nil {
				t.Fatal(err)
			}
		}
		files := map[string]string{
			"etc/hosts": known, "etc/nsswitch.conf": "passwd: files\ngroup: files\nhosts: files\n",
			"etc/passwd": "root:x:0:0::/root:/bin/bash\n", "etc/group": "root:x:0:\n",
			"bin/apt": machineApt, "bin/systemctl": machineSystemctl, "bin/etcd.env": "# settings of etcd\n",
		}
		for _, env := range []string{"server.env", "agent.env"} {
			text, err := os.ReadFile("../../deploy/packages/" + env)
			if err != nil {
				t.Fatal(err)
			}
			files["bin/"+env] = string(text)
		}
		for name, text := range files {
			mode := os.FileMode(0o644)
			if strings.HasPrefix(text, "#!") {
				mode = 0o755
			}
			if err := os.WriteFile(filepath.Join(dir, name), []byte(text), mode); err != nil {
				t.Fatal(err)
			}
		}
		if err := os.Link(binary, filepath.Join(dir, "bin", "sluice")); err != nil {
			t.Fatal(err)
		}
		all[n] = h.machine(n, dir)
	}
	return all
}

func (h *home) machine(name, dir string) *machine {
	h.t.Helper()
	// Whatever runs there ends with its first process.
	cmd := exec.Command("unshare", "--mount", "--uts", "--pid", "--fork", "--kill-child", "--mount-proc", "--propagation", "private", "bash")
	cmd.Env = []string{"PATH=/usr/local/bin:/usr/bin:/bin:/usr/sbin:/sbin", "HOME=/root", "M=" + dir, "NAME=" + name + ".example.org", "TZ=UTC"}
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	in, err := cmd.StdinPipe()
	if err != nil {
		h.t.Fatal(err)
	}
	out, to, err := os.Pipe()
	if err != nil {
		h.t.Fatal(err)
	}
	cmd.Stdout, cmd.Stderr = to, to
	if err := h.on(name, cmd.Start); err != nil {
		h.t.Fatal(err)
	}
	to.Close()
	h.t.Cleanup(func() {
		if h.t.Failed() {
			logs, _ := filepath.Glob(filepath.Join(dir, "root", "*.log"))
			for _, f := range logs {
				text, _ := os.ReadFile(f)
				h.t.Logf("---- %s: %s\n%s", name, filepath.Base(f), tail(string(text), logTail))
			}
		}
		_ = cmd.Process.Kill()
		_ = cmd.Wait() // it was killed
		out.Close()
	})
	m := &machine{h: h, name: name, in: in, out: bufio.NewReader(out)}
	m.run(machineSetup)
	return m
}

// run hands lines to the shell and returns what they print.
func (m *machine) run(command string) string {
	m.h.t.Helper()
	const end = "== typed, and it ended with "
	if _, err := fmt.Fprintf(m.in, "%s\ncode=$?; echo; echo '%s'$code\n", command, end); err != nil {
		m.h.t.Fatalf("%s: %v", m.name, err)
	}
	var said strings.Builder
	for {
		line, err := m.out.ReadString('\n')
		if code, ok := strings.CutPrefix(line, end); ok {
			if code != "0\n" {
				m.h.t.Fatalf("%s: %s: exit code %s%s", m.name, command, code, said.String())
			}
			return said.String()
		}
		said.WriteString(line)
		if err != nil {
			m.h.t.Fatalf("%s: %s: %v\n%s", m.name, command, err, said.String())
		}
	}
}

// types enters a command of the page.
func (m *machine) types(command string) string {
	m.h.t.Helper()
	m.typed = append(m.typed, command)
	return m.run(m.withEtcd(command))
}

// printed is the command that `cluster init` printed for a machine, as server or node.
func printed(t *testing.T, said, role, name string) (command, token string) {
	t.Helper()
	found := regexp.MustCompile(`(?m)^  (sluice ` + role + ` join ` + name + ` (\S+) .*)$`).FindStringSubmatch(said)
	if found == nil {
		t.Fatalf("nothing was printed for %s %s:\n%s", role, name, said)
	}
	return found[1], found[2]
}

// counted waits for three voters and some nodes, and returns how many commands were typed.
func counted(t *testing.T, all map[string]*machine, nodes int) (typed int) {
	t.Helper()
	poll(t, 2*time.Minute, fmt.Sprintf("three servers vote, and %d nodes are ready", nodes), func() (bool, string) {
		state := all["s1"].run("sluice cluster members --no-headers --columns id,voter,state; sluice node list --no-headers --columns id,state,site")
		return strings.Count(state, " yes ") == 3 && strings.Count(state, "ready") == nodes, state
	})
	for _, m := range all {
		typed += len(m.typed)
	}
	return typed
}

// Three machines that are servers and nodes at once, by the install page of Preview 4.
func TestThreeMachinesFromNothing(t *testing.T) {
	t.Parallel() // in a network of its own
	h := newHome(t)
	h.wire = newWire(t)
	names := []string{"s1", "s2", "s3"}
	all, said, began := company(t, h, names...), "", time.Now()
	for _, name := range names {
		m := all[name]
		m.types("apt install ./sluice_*.deb ./sluice-server_*.deb ./sluice-agent_*.deb etcd-server")
		if name == "s1" {
			said = m.types("sluice cluster init --servers s1.example.org,s2.example.org,s3.example.org --nodes s1,s2,s3")
		} else {
			command, _ := printed(t, said, "cluster", name)
			m.types(command)
		}
		command, _ := printed(t, said, "node", name)
		m.types(command)
		m.types("systemctl restart etcd")
		m.types("systemctl enable --now sluice-server sluice-agent")
	}
	typed := counted(t, all, 3)
	all["s1"].changesPolicy("released")
	figure(t, "three servers and three agents from nothing: %d commands, %.0f s of the machine", typed, time.Since(began).Seconds())
	if typed > 15 {
		t.Errorf("%d commands; 15 are promised", typed)
	}
}
