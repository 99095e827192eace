//go:build real

package real

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/identity"
)

const (
	bucketAddress = "s3:https://127.0.0.1:8333/backups/sluice"
	bucketKey     = "AWS_ACCESS_KEY_ID=restorer"
	bucketSecret  = "AWS_SECRET_ACCESS_KEY=a-secret-of-this-test"
	bucketTrust   = "SSL_CERT_FILE=/usr/share/bucket-ca.pem"
)

// startBucket starts SeaweedFS with a certificate of a private authority, and makes the bucket.
func startBucket(h *home) {
	h.t.Helper()
	ca, err := identity.CreateCA(h.path("company"), "company", time.Now())
	check(h.t, err)
	authority, err := ca.Etcd() // It issues ordinary certificates for hosts.
	check(h.t, err)
	cert, key, err := authority.Issue("s3", "127.0.0.1")
	check(h.t, err)
	check(h.t, os.WriteFile(strings.TrimPrefix(bucketTrust, "SSL_CERT_FILE="), authority.PEM(), 0o644))
	check(h.t, os.Mkdir(h.path("s3"), 0o700))
	h.start("s3", "env", bucketKey, bucketSecret, "weed", "server", "-dir", h.path("s3"), "-ip", "127.0.0.1",
		"-master.telemetry=false", "-master.peers=none", "-master.volumeSizeLimitMB=8", "-volume.max=32", "-volume.minFreeSpace=0",
		"-filer.localSocket", h.path("filer.sock"), "-s3", "-s3.localSocket", h.path("s3.sock"), "-s3.port.iceberg=0",
		"-s3.cert.file", h.write("s3.pem", string(cert)), "-s3.key.file", h.write("s3.key", string(key)))
	h.until("SeaweedFS makes the bucket", func() (bool, string) {
		response, err := http.Post("http://127.0.0.1:8888/buckets/backups/", "", nil)
		if err != nil {
			return false, err.Error()
		}
		defer response.Body.Close()
		return response.StatusCode == http.StatusCreated, response.Status
	})
}

// blankMachine has an /etc, a /var/lib and a /root of its own, with the accounts of the packages.
type blankMachine struct {
	*home
	name    string
	exports []string
	units   map[string]*process
}

func newBlankMachine(h *home, name string) *blankMachine {
	h.t.Helper()
	for _, dir := range []string{"etc/sluice", "etc/default", "lib/etcd", "root"} {
		check(h.t, os.MkdirAll(h.path(name, dir), 0o755))
	}
	check(h.t, os.Chown(h.path(name, "lib/etcd"), 991, 991))
	check(h.t, os.WriteFile(h.path(name, "etc/passwd"), []byte("root:x:0:0::/root:\nsluice:x:990:990::/:\netcd:x:991:991::/:\n"), 0o644))
	return &blankMachine{home: h, name: name, units: map[string]*process{}}
}

// inside returns the arguments of unshare that run a shell command on the machine.
func (m *blankMachine) inside(command string) []string {
	const enter = "mount --bind %[1]s/root /root && mount --bind %[1]s/lib /var/lib && mount --bind %[1]s/etc /etc && cd / && export HOME=/root PATH=/usr/bin:/bin TMPDIR=/tmp && %s"
	return []string{"-m", "sh", "-c", fmt.Sprintf(enter, m.path(m.name), strings.Join(append(m.exports[:len(m.exports):len(m.exports)], command), " && "))}
}

// types carries out a line of the manual. It stands in for apt and systemd.
func (m *blankMachine) types(line string) string {
	m.t.Helper()
	switch words := strings.Fields(line); words[0] {
	case "apt":
	case "export":
		m.exports = append(m.exports, line)
	case "systemctl":
		m.restart(words[len(words)-1])
	default:
		return m.run("unshare", m.inside(line)...)
	}
	return ""
}

// shows waits until a command prints something.
func (m *blankMachine) shows(command, want string) {
	m.t.Helper()
	m.until(m.name+": "+command+" shows "+want, func() (bool, string) {
		stdout, stderr, _ := m.try("unshare", m.inside(command)...)
		return regexp.MustCompile(want).MatchString(stdout + stderr), stdout + stderr
	})
}

func (m *blankMachine) restart(unit string) {
	m.t.Helper()
	m.stop(unit)
	command := map[string]string{
		"etcd":          ". /etc/default/etcd && exec setpriv --reuid 991 --regid 991 --clear-groups etcd",
		"sluice-server": ". /etc/sluice/server.env && exec setpriv --reuid 990 --regid 990 --clear-groups sluice server --election-timeout 1s",
		"sluice-agent":  ". /etc/sluice/agent.env && exec sluice agent --own-accounts=false --address 127.0.0.1 --sim 1xV100",
	}[unit]
	withoutShell := blankMachine{home: m.home, name: m.name} // A unit inherits nothing from root's shell.
	m.units[unit] = m.start(m.name+"-"+unit, "unshare", withoutShell.inside("set -a && "+command)...)
}

func (m *blankMachine) stop(unit string) {
	if p := m.units[unit]; p != nil {
		p.Process.Kill()
		<-p.done
	}
}

// commandsOf returns the lines of each block of a page of the manual.
func commandsOf(t *testing.T, page string, want int) (blocks [][]string) {
	t.Helper()
	text, err := os.ReadFile(filepath.Join("../../docs", page))
	check(t, err)
	for _, block := range regexp.MustCompile("(?ms)^```\n(.*?)\n```$").FindAllStringSubmatch(string(text), -1) {
		blocks = append(blocks, strings.Split(block[1], "\n"))
	}
	if len(blocks) != want {
		t.Fatalf("%s: got %d blocks, want %d", page, len(blocks), want)
	}
	return blocks
}

// A cluster backs up into a real bucket and loses its server. The manual's page then rebuilds it on three
// blank machines at other addresses.
func TestAllServersAreGone(t *testing.T) {
	environment(t, "s3") // The test's own machine has no network to install it.
	if !onOwnMachine(t, "busybox-static", "etcd-server") {
		return
	}
	page := commandsOf(t, "all-servers-gone.md", 6)
	h := newHome(t, "s3")
	h.run("install", "-m", "755", binary, "/usr/bin/sluice") // The path is the machine's own.
	startBucket(h)

	old, node := newBlankMachine(h, "old"), newBlankMachine(h, "n1")
	join := regexp.MustCompile(`sluice node join n1 .*`).FindString(old.types("sluice cluster init --servers 127.0.0.11 --nodes n1 --site hall"))
	old.restart("sluice-server")
	old.shows("sluice cluster status", "leader +s1") // A new agent exits if no server answers.
	node.types(join)
	node.restart("sluice-agent")
	old.shows("sluice node list", "n1 .*ready")
	old.types(`printf 'kind: Tenant\nname: kept\n' | sluice policy apply --yes -f -`)
	job := old.types(`printf 'kind: Job\nname: waits\ngang: {gpus: 1}\nrun: {command: [sleep, "600"]}\n' | sluice job submit -`)
	old.types(fmt.Sprintf(`printf '%%s\n' SLUICE_BACKUP_TO=%s %s %s %s >> /etc/sluice/server.env`, bucketAddress, bucketKey, bucketSecret, bucketTrust))
	old.restart("sluice-server")
	old.shows("sluice doctor", "ok +backups +the newest")
	old.stop("sluice-server")

	s1 := newBlankMachine(h, "s1")
	h.run("cp", "-r", h.path("old/lib/sluice/server/ca"), h.path("s1/root/ca"))
	check(t, os.RemoveAll(h.path("old")))
	follow := func(m *blankMachine, block []string, more ...string) (said string) {
		t.Helper()
		own := strings.NewReplacer(append([]string{"s3:https://s3.example.org/backups/sluice", bucketAddress, "AWS_ACCESS_KEY_ID=KEY", bucketKey, "AWS_SECRET_ACCESS_KEY=SECRET", bucketSecret,
			"s1.example.org,s2.example.org,s3.example.org", "127.0.0.21,127.0.0.22,127.0.0.23"}, more...)...)
		for _, line := range block {
			said += m.types(own.Replace(line))
		}
		return said
	}
	follow(s1, page[0][:2])
	s1.shows("sluice cluster snapshot list "+bucketAddress, "SSL_CERT_FILE")
	s1.types("export " + bucketTrust)
	s1.types("echo " + bucketTrust + " > /etc/sluice/server.env")
	if list := follow(s1, page[0]); strings.Count(list, ".backup") != 1 {
		t.Fatalf("got the list\n%s\nwant one backup", list)
	}
	follow(s1, page[1])
	s1.shows("sluice cluster status", "leader +s1") // Only a leader makes a token.
	for i, name := range []string{"s2", "s3"} {
		m := newBlankMachine(h, name)
		m.types("echo " + bucketTrust + " > /etc/sluice/server.env")
		token := strings.Fields(follow(s1, page[2], "s2", name))[0]
		follow(m, page[3], "s2", name, "TOKEN", token)
		s1.shows("sluice cluster status", fmt.Sprintf("%[1]d of %[1]d can be reached", i+2))
	}
	follow(node, page[4])
	s1.shows(page[5][0], "n1 .*ready")
	s1.shows("sluice doctor", `(?s)all 3 voters.*ok +shared settings.*etcd +all 3 answer`)
	follow(s1, page[5])

	s1.types("sluice job show " + job)
	s1.types("sluice policy get Tenant/kept")
	s1.shows("sluice audit list Tenant/kept", "kept")
	s1.shows(`printf 'kind: Tenant\nname: later\n' | sluice policy apply --yes -f - && echo applied anew`, "applied anew")
	// No new server has a flag for backups, and the old series stays.
	s1.shows("sluice cluster snapshot list "+bucketAddress, `(?s)-[0-9a-f]{12}\.backup.*-r\d+\.backup`)
}
