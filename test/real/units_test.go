//go:build real

package real

import (
	"fmt"
	"net"
	"os"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// unitScript runs a unit. Its variables are the unit's keys.
const unitScript = `install -d -m $StateDirectoryMode -o $User -g $User /var/lib/$StateDirectory
set -a
STATE_DIRECTORY=/var/lib/$StateDirectory
. $EnvironmentFile
umask $UMask
cd /
exec setpriv --reuid $User --regid $User --clear-groups $ExecStart`

// systemctl stands in for the verbs enable --now, restart and kill.
func (m *host) systemctl(verb string, units []string) {
	m.t.Helper()
	for _, name := range units {
		if name == "--now" {
			continue
		}
		m.killUnit(name)
		if verb != "kill" {
			m.startUnit(name)
		}
	}
}

// readUnit returns the keys of a shipped unit.
func (m *host) readUnit(name string) map[string]string {
	m.t.Helper()
	text, err := os.ReadFile("../../deploy/systemd/" + name + ".service")
	check(m.t, err)
	unit := map[string]string{"User": "root", "UMask": "0022", "StateDirectoryMode": "0755"}
	for line := range strings.SplitSeq(string(text), "\n") {
		key, value, _ := strings.Cut(line, "=")
		unit[key] = strings.TrimPrefix(value, "-")
	}
	return unit
}

// startUnit starts a unit without its hardening, and waits until the program says that it is ready.
func (m *host) startUnit(name string) {
	m.t.Helper()
	label := m.name + "-" + name
	socket := "/srv/" + label
	notified, err := net.ListenPacket("unixgram", socket)
	check(m.t, err)
	defer os.Remove(socket)
	defer notified.Close()
	check(m.t, os.Chmod(socket, 0o666))

	unit := m.readUnit(name)
	script := os.Expand(unitScript, func(key string) string { return unit[key] })
	// A unit inherits nothing from root's shell.
	args := m.login("root", `exec env -i PATH="$PATH" "$@"`)
	args = append(args, name, "NOTIFY_SOCKET="+socket)
	args = append(args, m.unitEnv...)
	m.units[name] = m.start(label, "nsenter", append(args, "sh", "-ec", script)...)

	check(m.t, notified.SetReadDeadline(time.Now().Add(timeout)))
	for message := make([]byte, 256); !strings.Contains(string(message), "READY=1"); {
		if _, _, err := notified.ReadFrom(message); err != nil {
			m.t.Fatalf("%s: got %v, want READY=1", label, err)
		}
	}
}

// killUnit ends a unit's program if it runs. That program is the only child of nsenter.
func (m *host) killUnit(name string) {
	m.t.Helper()
	p := m.units[name]
	if p == nil {
		return
	}
	child, err := os.ReadFile(fmt.Sprintf("/proc/%d/task/%[1]d/children", p.Process.Pid))
	check(m.t, err)
	pid, err := strconv.Atoi(strings.TrimSpace(string(child)))
	check(m.t, err)
	check(m.t, syscall.Kill(pid, syscall.SIGKILL))
	<-p.done
	delete(m.units, name)
}
