package e2e

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"
)

var diskHangs = flag.Int("hangs", 0, "how often TestDiskHang freezes the leader's file system (as root, with loop devices)")

// ownDisk is the file system of one server, in a file of its own.
type ownDisk struct {
	t    *testing.T
	dir  string
	cold bool
}

// mountOwn gives a directory a file system of its own.
func mountOwn(t *testing.T, h *home, id string) *ownDisk {
	t.Helper()
	image := h.path(id + ".img")
	d := &ownDisk{t: t, dir: h.path(id)}
	if err := os.Mkdir(d.dir, 0o700); err != nil {
		t.Fatal(err)
	}
	d.must("truncate", "-s", "256M", image)
	d.must("mkfs.ext4", "-q", "-O", "^has_journal", image)
	d.must("mount", "-o", "loop", image, d.dir)
	t.Cleanup(func() {
		d.freeze(false)
		for _, p := range h.left() {
			syscall.Kill(p.pid, syscall.SIGKILL)
		}
		d.must("umount", "-l", d.dir)
	})
	return d
}

func (d *ownDisk) must(args ...string) {
	d.t.Helper()
	if out, err := exec.Command(args[0], args[1:]...).CombinedOutput(); err != nil {
		d.t.Fatalf("%s: %v\n%s", strings.Join(args, " "), err, out)
	}
}

// freeze makes every write wait, or lets them go on.
func (d *ownDisk) freeze(on bool) {
	d.t.Helper()
	switch {
	case on && !d.cold:
		d.must("fsfreeze", "-f", d.dir)
	case !on && d.cold:
		d.must("fsfreeze", "-u", d.dir)
	}
	d.cold = on
}

// TestDiskHang is a campaign: the file system below the leader hangs, so
// that its process cannot even be killed, and another must serve within 10 s. It
// plays nothing without -hangs.
func TestDiskHang(t *testing.T) {
	if *diskHangs == 0 {
		t.Skip("this campaign needs make faults, or -hangs N")
	}
	if os.Getuid() != 0 {
		t.Fatal("-hangs needs root: it mounts file systems")
	}
	h := newHome(t)
	disks := map[string]*ownDisk{}
	for _, id := range []string{"s1", "s2", "s3"} {
		disks[id] = mountOwn(t, h, id)
	}
	c := trio(h)
	c.policy("127.0.0.1:1")
	c.agent("n1", "2xRTX 3080")
	c.ready("n1", 30*time.Second)
	var ids []string
	var took []time.Duration
	for n := range *diskHangs {
		victim := c.leader()
		ids = append(ids, c.submit(shortJob))
		others, _ := c.besides(victim)
		disks[victim.id].freeze(true)
		began := time.Now()
		id, err := firstWrite(t, others, fmt.Sprintf("hang-%d", n), 30*time.Second)
		if err != nil {
			t.Fatalf("hang %d: no write in time: %v", n, err)
		}
		took = append(took, time.Since(began))
		ids = append(ids, id)
		disks[victim.id].freeze(false)
		if code := victim.exit(t, 30*time.Second); code == 0 {
			t.Errorf("hang %d: the server with the hung disk ended as if all were well", n)
		}
		if !strings.Contains(victim.log(), "the disk hangs") {
			t.Errorf("hang %d: the server does not say why it ended:\n%s", n, tail(victim.log(), 1000))
		}
		victim.start(h)
		c.catchUp(victim, id, 30*time.Second)
	}
	t.Logf("campaign hangs %d", *diskHangs)
	figure(t, "leader's disk hangs -> first acknowledged write: %v of %v", spreadOf(took), took)
	if s := spreadOf(took); s.max > 10*patience*time.Second {
		t.Errorf("a write took %s", s.max)
	}
	for _, s := range c.servers {
		if id, err := c.lacks(s, ids); id != "" || err != nil {
			t.Errorf("server %s does not have job %q, which was acknowledged: %v", s.id, id, err)
		}
	}
}

// TestLostDisks loses the disk of one server, which must not come back by itself,
// and then those of two of three for good: what the last one has is
// saved without a leader and begins a new cluster.
func TestLostDisks(t *testing.T) {
	t.Parallel()
	h := newHome(t)
	c := trio(h)
	admin := c.cli()
	c.policy("127.0.0.1:1")
	c.agent("n1", "2xRTX 3080")
	c.ready("n1", time.Minute)
	var lost *server
	for _, s := range c.servers {
		if s != c.leader() && s.id != "s1" {
			lost = s
		}
	}
	lost.kill(t)
	if err := os.RemoveAll(lost.dir); err != nil {
		t.Fatal(err)
	}
	lost.start(h)
	poll(t, 20*time.Second, "it says what a person has to do", func() (bool, string) {
		return strings.Contains(lost.log(), "sluice cluster remove "+lost.id), tail(lost.log(), 1000)
	})
	if out := admin.run("", "cluster", "status").out; !strings.Contains(out, "2 of 3 can be reached") {
		t.Errorf("with the log of %s lost:\n%s", lost.id, out)
	}
	admin.must("", "cluster", "remove", lost.id, "--yes")
	poll(t, 30*time.Second, "it joins by itself then", func() (bool, string) {
		out := admin.run("", "cluster", "status").out
		return strings.Contains(out, "3 of 3 can be reached"), out + tail(lost.log(), 500)
	})
	id := c.submit("kind: Job\nname: kept\ngang: {gpus: 1}\nrun: {command: [sleep, \"100000\"]}\n")
	// The server that will be left: what two others alone know is lost with them.
	var left *server
	for _, s := range c.servers[1:] {
		if left == nil && s != lost {
			left = s
		}
	}
	one := cli{h: h, env: append(slices.Clone(admin.env), "SLUICE_ADDR="+left.grpc)}
	poll(t, 20*time.Second, "the server that will be left knows the job", func() (bool, string) {
		a := one.run("", "job", "list")
		return strings.Contains(a.out, "kept"), a.out + a.err
	})

	// The first server, whose unit says --bootstrap, loses its log but not its authority.
	first := c.servers[0]
	first.kill(t)
	raft := filepath.Join(first.dir, "raft")
	if err := os.Rename(raft, raft+".lost"); err != nil {
		t.Fatal(err)
	}
	first.start(h)
	if code := first.exit(t, 20*time.Second); code == 0 || !strings.Contains(first.log(), "--bootstrap would make a second cluster") {
		t.Errorf("a second cluster was begun: exit code %d\n%s", code, tail(first.log(), 500))
	}

	// Another is gone too: one of three is left, and none leads.
	lost.kill(t)
	poll(t, 20*time.Second, "no server leads", func() (bool, string) {
		a := one.run("", "cluster", "status")
		return a.code == 6 && strings.Contains(a.out, "2 must agree"), a.out + a.err
	})
	file := h.path("last")
	if a := one.run("", "cluster", "snapshot", "save", file); a.code != 0 {
		t.Fatalf("saving without a leader: exit code %d\n%s%s", a.code, a.out, a.err)
	}
	left.kill(t)
	restoreAlone(t, c, file, id, "0")
}
