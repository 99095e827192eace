//go:build real

package real

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
)

// installedCluster is a server, two nodes and a laptop, set up by the commands of docs/install.md.
// The machines share only a switch and the folder /srv.
type installedCluster struct {
	server, laptop *host
	nodes          []*host
}

// host is a machine with its own network, processes and disk.
type host struct {
	*home
	name string
	pid  int // This process holds the namespaces, and its end ends the machine.
}

// hostNames are the machines in the order of their addresses.
var hostNames = []string{"s1", "n1", "n2", "laptop"}

// hostAddress returns an address from a range for documentation.
func hostAddress(index int) string { return fmt.Sprintf("198.51.100.%d", 10+index) }

// bootScript runs in the machine's folder. It hides the cgroups, which all machines would share.
const bootScript = `set -eu
hostname "$1"
mkdir etc lib home root tmp
chmod 1777 tmp
cp -a /etc/. etc
cp hosts etc/hosts
printf '%s\n' root:x:0:0::/root:/bin/sh sluice:x:990:990::/:/bin/false member:x:1000:1000::/home/member:/bin/sh >etc/passwd
printf '%s\n' root:x:0: sluice:x:990: member:x:1000: >etc/group
rm -rf etc/sluice
install -d -m 700 -o 1000 -g 1000 home/member
for dir in /run /sys/fs/cgroup /dev/shm /var/tmp; do mount -t tmpfs tmpfs $dir; done
for dir in /etc /var/lib /home /root /tmp; do mount --bind "${dir##*/}" $dir; done
echo booted
sleep infinity & wait`

// install builds the cluster. The calling test must run on its own machine, with iproute2.
// shared maps folders below /srv to the folders that they show.
func install(h *home, shared map[string]string) *installedCluster {
	h.t.Helper()
	h.run("install", "-m", "755", binary, "/usr/bin/sluice")
	h.run("mount", "-t", "tmpfs", "tmpfs", "/srv")
	for target, source := range shared {
		h.run("mount", "--bind", "--read-only", "--mkdir", source, target)
	}
	h.run("ip", "link", "add", "switch", "up", "type", "bridge")
	c := &installedCluster{server: boot(h, 0), nodes: []*host{boot(h, 1), boot(h, 2)}, laptop: boot(h, 3)}

	instructions := c.server.shell("root", "sluice cluster init --servers s1 --nodes n1,n2 --cap 120kW")
	c.server.startUnit("sluice-server")
	c.server.await("root", "sluice cluster status", "leader +s1")
	for _, node := range c.nodes {
		node.shell("root", regexp.MustCompile(`sluice node join `+node.name+` .*`).FindString(instructions))
		node.shell("root", `echo 'SLUICE_SIM="4xRTX 3080"' >>/etc/sluice/agent.env`)
		node.startUnit("sluice-agent")
		c.server.await("root", "sluice node list", node.name+" .*ready")
	}

	token := c.server.shell("root", "sluice token person member --role submitter --tenant default --life 90d --bind")
	c.laptop.writeFile("member", "token", token)
	c.laptop.writeFile("member", "ca.pem", c.server.shell("root", "cat /var/lib/sluice/server/ca/ca.pem"))
	c.laptop.writeFile("member", ".profile", "export SLUICE_ADDR=s1:7070 SLUICE_CACERT=~/ca.pem SLUICE_TOKEN_FILE=~/token")
	return c
}

// boot starts a machine and plugs it into the switch.
func boot(h *home, index int) *host {
	h.t.Helper()
	name := hostNames[index]
	hosts := "127.0.0.1 localhost\n127.0.1.1 " + name + "\n" // Debian's installer writes these two.
	for i, other := range hostNames {
		if i != index {
			hosts += hostAddress(i) + " " + other + "\n"
		}
	}
	dir := filepath.Dir(h.write(name+"/hosts", hosts))
	p := h.start(name, "unshare", "--mount", "--net", "--uts", "--pid", "--kill-child", "--mount-proc", "--wd", dir, "sh", "-c", bootScript, "sh", name)
	h.until(name+" boots", func() (bool, string) {
		log, _ := os.ReadFile(p.log)
		return strings.Contains(string(log), "booted"), string(log)
	})
	m := &host{home: h, name: name, pid: p.Process.Pid}
	h.run("ip", "link", "add", name, "up", "master", "switch", "type", "veth", "peer", "eth0", "netns", fmt.Sprint(m.pid))
	m.shell("root", "ip link set lo up; ip link set eth0 up; ip address add "+hostAddress(index)+"/24 dev eth0")
	return m
}

// login returns the arguments of nsenter that run a script in an account's home.
func (m *host) login(account, script string) []string {
	return []string{
		"--target", fmt.Sprint(m.pid), "--mount", "--net", "--uts", fmt.Sprintf("--pid=/proc/%d/ns/pid_for_children", m.pid),
		"setpriv", "--reuid", account, "--regid", account, "--clear-groups", "--reset-env",
		"bash", "-euo", "pipefail", "-c", "cd; [ ! -e .profile ] || . ./.profile\n" + script,
	}
}

// shell runs a script that has to succeed, and returns its standard output.
func (m *host) shell(account, script string) string {
	m.t.Helper()
	return m.run("nsenter", m.login(account, script)...)
}

// writeFile writes a file that only the account can read.
func (m *host) writeFile(account, path, text string) {
	m.t.Helper()
	m.shell(account, "umask 077; cat >"+path+" <<'END_OF_FILE'\n"+text+"\nEND_OF_FILE")
}

// await repeats a script until its output matches a pattern.
func (m *host) await(account, script, pattern string) {
	m.t.Helper()
	want := regexp.MustCompile(pattern)
	m.until(m.name+": "+script+" prints "+pattern, func() (bool, string) {
		stdout, stderr, _ := m.try("nsenter", m.login(account, script)...)
		return want.MatchString(stdout), stdout + stderr
	})
}

// startUnit stands in for systemd. It takes the command, account, settings and state directory from the
// shipped unit, and leaves out its hardening.
func (m *host) startUnit(name string) {
	m.t.Helper()
	text, err := os.ReadFile("../../deploy/systemd/" + name + ".service")
	check(m.t, err)
	unit := map[string]string{"User": "root", "UMask": "0022"}
	for line := range strings.SplitSeq(string(text), "\n") {
		key, value, _ := strings.Cut(line, "=")
		unit[key] = strings.TrimPrefix(value, "-")
	}
	const script = `install -d -m $StateDirectoryMode -o $User -g $User /var/lib/$StateDirectory
set -a
STATE_DIRECTORY=/var/lib/$StateDirectory
. $EnvironmentFile
umask $UMask
cd /
exec setpriv --reuid $User --regid $User --clear-groups $ExecStart`
	m.start(m.name+"-"+name, "nsenter", m.login("root", os.Expand(script, func(key string) string { return unit[key] }))...)
}
