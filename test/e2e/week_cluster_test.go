package e2e

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/sluice-project/sluice/test/sandbox"
)

// week is the cluster of TestBadWeek: three servers with embedded etcd and two nodes, each on a host of its own.
// The test uses only the command line, as an admin would, and as its own clock cannot be moved.
type week struct {
	*cluster
	clock   clockPatch
	bucket  *bucket
	members []*server // These servers belong to the cluster now.
	agents  map[string]*process
	steady  string // This job runs all week.
	runs    work   // This is its process, or the zero value after a step that has to end it.

	supervised *server // This server is started again whenever it has ended. It may be nil.

	files weekFiles

	// The cluster has acknowledged these.
	jobs, tenants []string
	written       int // It counts the attempts, so that each has a name of its own.
}

const (
	weekPool    = "127.0.0.1:3333" // Each node has its own.
	weekBackups = "s3:http://" + bucketAddress + "/backups/week"
	// causeWithin is how soon the cause of a failure must be shown.
	causeWithin = time.Minute
)

var (
	weekNodes = map[string]string{"n1": "2xRTX 3080", "n2": "1xRTX 3070"}
	bucketKey = []string{"AWS_ACCESS_KEY_ID=week", "AWS_SECRET_ACCESS_KEY=week"}
)

func newWeek(t *testing.T) *week {
	h := newHome(t)
	h.wire = newWire(t)
	w := &week{cluster: &cluster{h: h}, clock: findClockPatch(t, binary), bucket: &bucket{objects: map[string][]byte{}}, agents: map[string]*process{}}
	w.clock.copyProgram(t, binary, h.exe, 0)
	for _, host := range []string{"s1", "s2", "s3", workstation} {
		w.bucket.serveOn(h, host)
	}
	t.Cleanup(func() { // The sweeper does the same for a test that is killed.
		sandbox.EndAll(h.dir)
		if err := sandbox.UnmountAll(h.dir); err != nil {
			t.Error(err)
		}
	})
	for _, host := range []string{"s2", "n1"} { // These disks can be filled.
		if err := errors.Join(os.Mkdir(h.path(host), 0o700), unix.Mount(h.path(host), h.path(host), "tmpfs", 0, "mode=700,size="+roomyDisk)); err != nil {
			t.Fatal(err)
		}
	}
	for _, id := range []string{"s1", "s2", "s3"} {
		w.servers = append(w.servers, h.newServer(id))
	}
	first := w.servers[0]
	w.members = []*server{first}
	w.boot(first, nil, "--bootstrap")
	w.connect()
	w.copyDir(filepath.Join(first.dir, "ca"), h.path("safe"))
	w.joinOthers()
	w.policy(weekPool)
	for node := range weekNodes {
		h.startOn(node, "pool-"+node, nil, "practice", "pool", "--listen", weekPool)
		w.enrol(node)
	}
	w.awaitHealth()
	w.storeFiles()
	w.steady = w.submit(fmt.Sprintf(longJob, 1, 1))
	w.admin().must("", "site", "curtail", "hall", "--to", "15kW", "--reason", "the grid calls")
	w.settle()
	return w
}

// admin is the command line with the given servers, or else with all.
func (w *week) admin(servers ...*server) cli {
	if len(servers) == 0 {
		servers = w.servers
	}
	var addrs []string
	for _, s := range servers {
		addrs = append(addrs, s.grpc)
	}
	env := []string{"SLUICE_ADDR=" + strings.Join(addrs, ","), "SLUICE_TOKEN=" + w.token, "SLUICE_CACERT=" + w.h.path("safe", "ca.pem")}
	return cli{h: w.h, env: append(env, bucketKey...)}
}

// boot starts a server with the settings that all share.
func (w *week) boot(s *server, env []string, args ...string) {
	common := []string{"--election-timeout", "1s", "--backup-to", weekBackups, "--backup-every", "1m"}
	s.args, s.env = w.h.newServer(s.id, append(common, args...)...).args, slices.Concat(env, bucketKey)
	s.start(w.h)
}

// joinOthers has each server that is no member join with an empty disk.
func (w *week) joinOthers() {
	w.h.t.Helper()
	for _, s := range w.servers {
		if slices.Contains(w.members, s) {
			continue
		}
		w.powerOff(s.process)
		w.wipe(s.dir)
		w.join(s)
	}
}

func (w *week) join(s *server) {
	w.h.t.Helper()
	token := w.admin(w.members...).must("", "token", "server", s.id)
	w.boot(s, []string{"SLUICE_JOIN_TOKEN=" + token}, "--join", w.members[0].grpc)
	w.members = append(w.members, s)
	w.await(s.id+" joins", s.id+",(follower|leader),true", "cluster", "members", "-o", "csv")
}

func (w *week) enrol(node string) {
	token := w.admin().must("", "token", "node", node)
	w.startAgent(node, "SLUICE_JOIN_TOKEN="+token)
}

func (w *week) startAgent(node string, env ...string) {
	w.agents[node] = w.h.startOn(node, "agent-"+node, env, w.agentArgs(node, weekNodes[node])...)
}

// restartServers stops all members, changes the directory of each one's etcd, and starts them again.
func (w *week) restartServers(change func(etcdDir string)) {
	for _, s := range w.members {
		w.powerOff(s.process)
	}
	for _, s := range w.members {
		change(filepath.Join(s.dir, "etcd"))
		s.start(w.h)
	}
}

func (p *process) ended() bool {
	select {
	case <-p.done:
		return true
	default:
		return false
	}
}

func (w *week) powerOff(processes ...*process) {
	for _, p := range processes {
		if p != nil && !p.ended() {
			p.kill(w.h.t)
		}
	}
}

// supervise does the work of systemd for the supervised server.
func (w *week) supervise() {
	if s := w.supervised; s != nil && s.ended() {
		s.start(w.h)
	}
}

// powerOffNode ends a node's agent and its workloads.
func (w *week) powerOffNode(node string) {
	w.powerOff(w.agents[node])
	w.admin().must("", "agent", "clear", "--data-dir", w.h.path(node))
}

// wipe empties a directory, which may be a disk.
func (w *week) wipe(dir string) {
	w.h.t.Helper()
	entries, _ := os.ReadDir(dir) // A missing directory is empty.
	for _, e := range entries {
		if err := os.RemoveAll(filepath.Join(dir, e.Name())); err != nil {
			w.h.t.Fatal(err)
		}
	}
}

func (w *week) copyDir(from, to string) {
	w.h.t.Helper()
	poll(w.h.t, 10*time.Second, from+" is copied", func() (bool, string) { // A server may rename a file meanwhile.
		out, err := exec.Command("cp", "-aT", from, to).CombinedOutput()
		return err == nil, string(out)
	})
}

// roomyDisk is the size of a disk that is not full. A tmpfs takes only the memory that it uses.
const roomyDisk = "50g"

func (w *week) resizeDisk(host, size string) {
	w.h.t.Helper()
	if err := unix.Mount("none", w.h.path(host), "tmpfs", unix.MS_REMOUNT, "size="+size); err != nil {
		w.h.t.Fatal(err)
	}
}

// fillDisk leaves no byte free on a host's disk.
func (w *week) fillDisk(host string) {
	w.h.t.Helper()
	w.resizeDisk(host, "256m")
	filler, err := os.Create(w.h.path(host, "filler"))
	for block := make([]byte, 1<<20); err == nil; {
		_, err = filler.Write(block)
	}
	filler.Close()
	if !errors.Is(err, syscall.ENOSPC) {
		w.h.t.Fatalf("filling the disk of %s: got %v, want %v", host, err, syscall.ENOSPC)
	}
}

// await repeats a command until it prints a pattern.
func (w *week) await(what, pattern string, args ...string) {
	w.h.t.Helper()
	poll(w.h.t, 30*time.Second, what, func() (bool, string) {
		a := w.admin(w.members...).run("", args...)
		return regexp.MustCompile(pattern).MatchString(a.out), a.out + a.err
	})
}

// leads makes a server the leader.
func (w *week) leads(s *server) {
	w.h.t.Helper()
	w.await(s.id+" leads", s.id+" leads", "cluster", "transfer", s.id)
}

// shows waits until incidents, status or doctor match each pattern, and returns what they said. The
// failure began at since.
func (w *week) shows(admin cli, since time.Time, patterns ...string) string {
	w.h.t.Helper()
	for {
		w.supervise()
		var said string
		for _, command := range [][]string{{"incident", "list"}, {"status"}, {"doctor"}} {
			a := admin.run("", command...)
			said += a.out + a.err
			missing := slices.ContainsFunc(patterns, func(p string) bool { return !regexp.MustCompile(p).MatchString(said) })
			took := time.Since(since)
			if took > causeWithin && (!missing || command[0] == "doctor") {
				w.h.t.Errorf("the cause is not shown within %s: want %q, got after %s\n%s", causeWithin, patterns, took, said)
				return said
			}
			if !missing {
				figure(w.h.t, "%s: the cause is shown after %.0f s", filepath.Base(w.h.t.Name()), took.Seconds())
				return said
			}
		}
		time.Sleep(2 * time.Second)
	}
}

// submits hands in a job, which must be acknowledged at the first try.
func (w *week) submits(admin cli) {
	w.h.t.Helper()
	w.written++
	name := fmt.Sprint("job-", w.written)
	a := admin.run(strings.Replace(shortJob, "name: short", "name: "+name, 1), "job", "submit", "-")
	if a.code != 0 && a.code != 8 {
		w.h.t.Errorf("submitting %s: got exit code %d, want 0\n%s", name, a.code, a.err)
		return
	}
	w.jobs = append(w.jobs, name)
}

// changesPolicy adds a document, which goes through etcd.
func (w *week) changesPolicy() {
	w.h.t.Helper()
	w.written++
	name := fmt.Sprint("tenant-", w.written)
	w.admin(w.members...).apply(w.h.write("tenant.yaml", "kind: Tenant\nname: "+name+"\n"))
	w.tenants = append(w.tenants, name)
}

// missing names what was acknowledged and is not in a server's answers, or is there twice.
func (w *week) missing(s *server) (wrong []string) {
	admin := w.admin(s)
	jobs, policy := admin.run("", "job", "list", "--all", "-o", "csv"), admin.run("", "policy", "get", "-o", "yaml")
	for _, name := range w.jobs {
		if n := strings.Count(jobs.out, ","+name+","); n != 1 {
			wrong = append(wrong, fmt.Sprintf("%s has %s %d times %s", s.id, name, n, jobs.err))
		}
	}
	for _, name := range append([]string{"curtail-hall"}, w.tenants...) {
		if !strings.Contains(policy.out, "name: "+name+"\n") {
			wrong = append(wrong, fmt.Sprintf("%s lacks %s %s", s.id, name, policy.err))
		}
	}
	return wrong
}

// repair undoes every fault that a step may have left, and starts what has ended, as systemd would.
func (w *week) repair() {
	for _, s := range w.servers {
		w.h.wire.heal(s.id, "s1", "s2", "s3", "n1", "n2")
	}
	for _, host := range []string{"s2", "n1"} {
		w.resizeDisk(host, roomyDisk)
		_ = os.Remove(w.h.path(host, "filler")) // Most steps leave none.
	}
	for _, s := range w.members {
		if s.ended() {
			s.start(w.h)
		}
	}
	for node, agent := range w.agents {
		if agent.ended() {
			w.startAgent(node)
		}
	}
}

// awaitHealth waits until all members and nodes work, and nothing is reported.
func (w *week) awaitHealth() {
	w.h.t.Helper()
	healthy := regexp.MustCompile(fmt.Sprintf(`(?s)all %d voters can be reached.*nodes +all 2 answer.*ok +incidents +none`, len(w.members)))
	poll(w.h.t, 30*time.Second, "the cluster is healthy", func() (bool, string) {
		a := w.admin(w.members...).run("", "doctor")
		return a.code == 0 && healthy.MatchString(a.out) && !strings.Contains(a.out, "cannot be used"), a.out + a.err + w.admin(w.members...).run("", "incident", "list").out
	})
}

// settle ends a step: the cluster is healthy and takes changes, every server has all that was
// acknowledged, and the long job runs.
func (w *week) settle() {
	w.h.t.Helper()
	w.repair()
	w.awaitHealth()
	w.submits(w.admin(w.members...))
	w.changesPolicy()
	for _, s := range w.members {
		poll(w.h.t, 10*time.Second, "nothing acknowledged is lost", func() (bool, string) {
			wrong := w.missing(s)
			return len(wrong) == 0, strings.Join(wrong, "; ")
		})
	}
	if w.runs.pid != 0 && !w.runs.lives() {
		w.h.t.Errorf("the long job's process %s has ended", w.runs)
	}
	w.await("the long job runs", `"phase":\s*"running"`, "job", "show", w.steady, "-o", "json")
	w.runs = w.work(w.steady)
}
