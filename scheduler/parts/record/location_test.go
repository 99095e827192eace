package record

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/part"
	"github.com/sluice-project/sluice/scheduler/store/backup"
	"github.com/sluice-project/sluice/scheduler/store/backup/place"
	"github.com/sluice-project/sluice/scheduler/store/raftlog"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// mount is a location whose storage differs between servers under one address.
type mount struct {
	place.Place
	writes atomic.Int64
	hangs  atomic.Bool
}

func newMount(t *testing.T) *mount {
	folder, err := place.Open(t.TempDir(), place.Access{})
	expect.NoError(t, err)
	return &mount{Place: folder}
}

func (m *mount) String() string { return "/backup" }

func (m *mount) List(ctx context.Context, prefix string) ([]string, error) {
	if m.hangs.Load() {
		<-ctx.Done()
	}
	return m.Place.List(ctx, prefix)
}

func (m *mount) Write(ctx context.Context, name string, content io.ReadSeeker) error {
	m.writes.Add(1)
	return m.Place.Write(ctx, name, content)
}

// testedCluster runs the tests of the location. Its first server leads, and a nil service stands for an earlier release.
type testedCluster struct {
	Group
	mu       sync.Mutex
	services map[string]*Service
}

type testedMember struct {
	*testedCluster
	id string
}

func (m testedMember) Leads() bool         { return m.id == "s1" }
func (c *testedCluster) Started() bool     { return true }
func (c *testedCluster) View() *state.View { return state.New().View() }

func (c *testedCluster) members() map[string]*Service {
	c.mu.Lock()
	defer c.mu.Unlock()
	return maps.Clone(c.services)
}

func (c *testedCluster) Servers() (servers []raftlog.Server) {
	for id := range c.members() {
		servers = append(servers, raftlog.Server{ID: id})
	}
	return servers
}

func (c *testedCluster) Ask(_ context.Context, server raftlog.Server) *sluicev1.DescribeResponse {
	if s := c.members()[server.ID]; s != nil {
		return &sluicev1.DescribeResponse{Backups: s.backups()}
	}
	return &sluicev1.DescribeResponse{Backups: &sluicev1.Backups{To: "/backup"}}
}

// start returns the function that stops the server and removes it.
func (c *testedCluster) start(t *testing.T, id, address string, to place.Place) (remove func()) {
	env := part.Env{Self: id, Cluster: "c", ClusterID: "0123456789ab", Dir: t.TempDir(), Logger: slog.New(slog.DiscardHandler)}
	s := New(env, Config{Backup: part.Fixed(BackupPlan{To: to, Address: address})}, testedMember{c, id}, nil, nil)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.services[id] = s
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() { _ = s.checkLocation(ctx) })
	t.Cleanup(running.Wait)
	return func() {
		cancel()
		running.Wait()
		c.mu.Lock()
		defer c.mu.Unlock()
		delete(c.services, id)
	}
}

func (c *testedCluster) faults() (faults []string) {
	for id, s := range c.members() {
		if s != nil && s.backups().GetLocation().GetCondition() != nil {
			faults = append(faults, id+": "+s.backups().GetLocation().GetCondition().GetText())
		}
	}
	slices.Sort(faults)
	return faults
}

func TestOnlyTheServerWithoutTheMountFailsItsTest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &testedCluster{services: map[string]*Service{"old1": nil, "old2": nil, "old3": nil}}
		shared := newMount(t)
		c.start(t, "s1", "/backup", shared)
		c.start(t, "s2", "/backup", shared)
		remove := c.start(t, "s3", "/backup", newMount(t))
		time.Sleep(10 * time.Second)
		expect.Equal(t, "without the mount", c.faults(), []string{"s3: /backup is not the same location as on s1, s2, whose files are missing in it"})
		remove()
		remove = c.start(t, "s3", "/backup", shared)
		time.Sleep(time.Minute)
		expect.Equal(t, "with the mount", c.faults(), nil)
		remove()
		time.Sleep(time.Minute)
		files, err := shared.List(t.Context(), "")
		expect.NoError(t, err)
		expect.Equal(t, "files after a removal", files, []string{".sluice-test-0123456789ab-0-s1", ".sluice-test-0123456789ab-0-s2"})
	})
}

func TestALeaderWithoutTheMountRefusesABackupOnRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &testedCluster{services: map[string]*Service{}}
		shared := newMount(t)
		c.start(t, "s1", "/backup", newMount(t))
		c.start(t, "s2", "/backup", shared)
		c.start(t, "s3", "/backup", shared)
		time.Sleep(10 * time.Second)
		err := c.members()["s1"].checkCanBackUp()
		if !errors.Is(err, errOtherLocation) || !strings.Contains(workload.NextOf(err), "mount the same storage") {
			t.Errorf("got %v with the next step %q, want a refusal that names the mount", err, workload.NextOf(err))
		}
	})
}

func TestABucketGetsOneWriteAndAHangIsReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &testedCluster{services: map[string]*Service{}}
		bucket := newMount(t)
		c.start(t, "s1", "s3://bucket", bucket)
		time.Sleep(time.Hour)
		expect.Equal(t, "writes in an hour", bucket.writes.Load(), 1)
		bucket.hangs.Store(true)
		time.Sleep(time.Minute)
		if faults := c.faults(); len(faults) != 1 || !strings.Contains(faults[0], "has not answered") {
			t.Errorf("got the faults %q, want one about the missing answer", faults)
		}
	})
}

func TestALocationShowsTheNewestBackupOfItsSeriesAndKeepsTheTestFilesOfOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const id = "0123456789ab"
		shared, now := newMount(t), time.Now()
		drill := backup.Name{Cluster: "c", Taken: now, ClusterID: id, Restored: now.Unix()}
		newest := backup.Name{Cluster: "c", Taken: now.Add(-time.Hour), ClusterID: id}
		future := backup.Name{Cluster: "c", Taken: now.Add(time.Hour), ClusterID: id}
		ofDrill := fmt.Sprintf(".sluice-test-%s-%d-s1", id, drill.Restored)
		for _, file := range []string{drill.String(), newest.String(), future.String(), ofDrill, ".sluice-test-" + id + "-7-s1",
			".sluice-test-" + id + "-0-gone"} {
			expect.NoError(t, shared.Write(t.Context(), file, strings.NewReader("")))
		}
		c := &testedCluster{services: map[string]*Service{}}
		c.start(t, "s1", "/backup", shared)
		synctest.Wait()
		expect.Equal(t, "newest backup", c.members()["s1"].backups().GetLocation().GetNewestMs(), newest.Taken.UnixMilli())
		files, err := shared.List(t.Context(), ".")
		expect.NoError(t, err)
		expect.Equal(t, "test files", files, []string{".sluice-test-" + id + "-0-s1", ofDrill})
	})
}

func TestATestFileThatCannotBeReadIsAFaultOfItsOwn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &testedCluster{services: map[string]*Service{}}
		shared := newMount(t)
		c.start(t, "s1", "/backup", &backupRig{Place: shared, unreadable: "-s2"})
		c.start(t, "s2", "/backup", shared)
		time.Sleep(10 * time.Second)
		expect.Equal(t, "faults", c.faults(), []string{"s1: permission denied"})
		expect.Equal(t, "refusal of a backup", c.members()["s1"].checkCanBackUp(), nil)
	})
}

func TestALocationHangsOnlyAfterItsTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &locationCheck{plan: BackupPlan{To: newMount(t)}, waitingSince: time.Now()}
		time.Sleep(locationTimeout - time.Nanosecond)
		expect.NoError(t, c.hung())
		time.Sleep(time.Nanosecond)
		expect.Equal(t, "the kind of error", workload.KindOf(c.hung()), workload.Unavailable)
	})
}
