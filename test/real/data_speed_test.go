//go:build real

package real

import (
	"errors"
	"fmt"
	"io"
	"math"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"
)

// writeRandomFiles fills a folder of the laptop's user, a thousand files to a directory.
func (c *installedCluster) writeRandomFiles(name string, count int, size int64) {
	t, random := c.laptop.t, rand.NewChaCha8([32]byte{})
	for i := range count {
		dir := filepath.Join(c.laptop.work, "laptop/home/member", name, fmt.Sprint(i/1000))
		check(t, os.MkdirAll(dir, 0o755))
		f, err := os.Create(filepath.Join(dir, fmt.Sprint(i)))
		check(t, err)
		_, err = io.CopyN(f, random, size)
		check(t, errors.Join(err, f.Close()))
	}
}

// peakMiB returns the most memory that a unit's program has held.
func (m *host) peakMiB(unit string) int {
	pid := strings.TrimSpace(read(m.t, fmt.Sprintf("/proc/%d/task/%[1]d/children", m.units[unit].Process.Pid)))
	_, line, _ := strings.Cut(read(m.t, "/proc/"+pid+"/status"), "VmHWM:")
	kib, err := strconv.Atoi(strings.Fields(line)[0])
	check(m.t, err)
	return kib >> 10
}

// traffic returns the bytes that a machine has received and sent.
func (m *host) traffic() (received, sent int64) {
	_, line, _ := strings.Cut(read(m.t, fmt.Sprintf("/proc/%d/net/dev", m.pid)), "eth0:")
	fields := strings.Fields(line)
	_, err := fmt.Sscan(fields[0]+" "+fields[8], &received, &sent)
	check(m.t, err)
	return received, sent
}

// timed runs a script on the laptop, and returns its seconds and the MiB of its largest process.
func (c *installedCluster) timed(script string) (seconds float64, mib int64) {
	cmd, began := exec.Command("nsenter", c.laptop.login("member", script)...), time.Now()
	if out, err := cmd.CombinedOutput(); err != nil {
		c.laptop.t.Fatalf("%s: %v\n%s", script, err, out)
	}
	return time.Since(began).Seconds(), cmd.ProcessState.SysUsage().(*syscall.Rusage).Maxrss >> 10
}

// dataBench is an installed cluster with a bucket, and one node that takes jobs.
type dataBench struct {
	*installedCluster
	*home
	idleServer, idleAgent int // They are in MiB.
}

// startDataBench returns nil in the run that only waits for the test's own machine.
func startDataBench(t *testing.T) *dataBench {
	onlyWithAll(t)
	rclone := filepath.Dir(environment(t, "rclone"))
	environment(t, "s3")
	if !onOwnMachine(t, "busybox-static", "crun", "iproute2", "openssh-client", "openssh-server") {
		return nil
	}
	h := newHome(t, "s3")
	c := bootCluster(h, rclone)
	c.install()
	c.startMining() // Its policy lets the simulated GPUs take jobs.
	startBucket(h)
	c.useBucket()
	c.server.types("sluice node drain n2 --reason spare --yes")
	return &dataBench{c, h, c.server.peakMiB("sluice-server"), c.nodes[0].peakMiB("sluice-agent")}
}

func (c *dataBench) runJobWith(set string) {
	c.onLaptop("mkdir -p job; cd job; touch empty; sluice run --bid '2 USD/GPU-h' --data " + set + " -- true")
}

func (c *dataBench) printMemory(label string, clientMiB int64) {
	fmt.Printf("figure: %s: the client takes %d MiB; the server has added %d MiB, the agent %d MiB\n", label, clientMiB,
		c.server.peakMiB("sluice-server")-c.idleServer, c.nodes[0].peakMiB("sluice-agent")-c.idleAgent)
}

// cacheBytes returns the room that a node's inputs take.
func (m *host) cacheBytes() (bytes int64) {
	_, err := fmt.Sscan(m.shell("root", "du -sB1 /var/lib/sluice/agent/inputs"), &bytes)
	check(m.t, err)
	return bytes
}

// printNextVersion runs a job with a set whose earlier version the node has.
func (c *dataBench) printNextVersion(set, label string, size int64) {
	node := c.nodes[0]
	before, _ := node.traffic()
	held := node.cacheBytes()
	c.runJobWith(set)
	after, _ := node.traffic()
	fmt.Printf("figure: %s: one small file makes the node fetch %.2f %%, and add %.2f %% of disk\n", label,
		100*float64(after-before)/float64(size), 100*float64(node.cacheBytes()-held)/float64(size))
}

// TestDataMemory prints the memory for ten times the bytes of TestDataSpeed.
func TestDataMemory(t *testing.T) {
	c := startDataBench(t)
	if c == nil {
		return
	}
	c.server.types("echo '{kind: Tenant, name: default, limits: {disk: 25GiB}}' | sluice policy apply --yes -f -")
	c.writeRandomFiles("huge", 8, 20<<30/8)
	_, client := c.timed("sluice data upload huge huge")
	check(t, os.RemoveAll(filepath.Join(c.work, "laptop/home/member/huge"))) // The machines share one disk.
	c.runJobWith("huge")
	c.printMemory("20 GiB", client)
}

// TestDataSpeed prints the other figures of `make bench-data`.
func TestDataSpeed(t *testing.T) {
	c := startDataBench(t)
	if c == nil {
		return
	}
	node := c.nodes[0]
	for _, set := range []struct {
		name, label string
		count       int
		size        int64
	}{{"large", "2 GiB", 8, 2 << 30 / 8}, {"small", "100,000 files of 4 KiB", 100_000, 4 << 10}} {
		c.writeRandomFiles(set.name, set.count, set.size)
		upload := "sluice data upload " + set.name + " " + set.name
		ours, client := c.timed(upload)
		c.runJobWith(set.name)
		c.printMemory(set.label, client)
		before, _ := node.traffic()
		c.runJobWith(set.name)
		after, _ := node.traffic()
		fmt.Printf("figure: %s: the node receives %d KiB in all during a second job\n", set.label, (after-before)>>10)

		c.write("laptop/home/member/"+set.name+"/0/500", "changed")
		_, before = c.laptop.traffic()
		c.onLaptop(upload)
		_, after = c.laptop.traffic()
		fmt.Printf("figure: %s: one small file makes the laptop send %.2f %% again\n", set.label, 100*float64(after-before)/float64(set.size*int64(set.count)))
		c.printNextVersion(set.name, set.label, set.size*int64(set.count))

		// rclone may take far longer, and the comparison is settled by then.
		limit := max(2*ours, 30)
		theirs, _ := c.timed(fmt.Sprintf("%s %s AWS_EC2_METADATA_DISABLED=true timeout %.0f /srv/python/bin/rclone copy --s3-provider SeaweedFS --s3-env-auth "+
			"--s3-endpoint https://%s:8333 %s :s3:backups/rclone/%[5]s || [ $? = 124 ]", bucketKey, bucketSecret, math.Ceil(limit), switchAddress, set.name))
		outcome := "takes"
		if theirs >= limit {
			outcome = "is stopped unfinished after"
		}
		fmt.Printf("figure: %s: the upload takes %.0f s; rclone copy %s %.0f s\n", set.label, ours, outcome, theirs)
	}
}
