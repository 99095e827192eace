package runner

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/workload"
)

const mib = 1 << 20

func TestWhichEndedRunsGo(t *testing.T) {
	t.Parallel()
	began := time.Unix(1_800_000_000, 0)
	var runs []endedRun
	for i := range alwaysKept + 2 {
		at := began.Add(time.Duration(i) * time.Minute)
		runs = append(runs, endedRun{id: fmt.Sprint("small", i), Tenant: "a", Bytes: 1, at: at},
			endedRun{id: fmt.Sprint("large", i), Tenant: "b", Bytes: 100, at: at.Add(24 * time.Hour)})
	}
	homes := []endedRun{{id: "result", Tenant: "a", Bytes: 2 * mib, Files: 2 * mib, at: began.Add(48 * time.Hour)},
		{id: "cache", Tenant: "b", Bytes: 9 * mib, Files: 9 * mib, at: began.Add(49 * time.Hour)}}
	for _, tt := range []struct {
		name        string
		more        []endedRun
		held        map[string]holding
		before      time.Time
		lack        int64
		runs, files []string
	}{
		{name: "room for all", more: homes},
		{name: "one is old", before: began.Add(time.Second), runs: []string{"small0"}},
		{name: "a little is lacking", lack: 50, runs: []string{"large0"}},
		{name: "something else fills the disk", lack: 1 << 40, runs: []string{"large0", "large1"}},
		{name: "a home goes before any log", more: homes, lack: 50, files: []string{"cache"}},
		{name: "a running job holds most", more: homes, held: map[string]holding{"c": {bytes: 99 * mib}}, lack: 50},
		{name: "a tenant is over its limit", more: homes, held: map[string]holding{"a": {limit: 3 * mib, bytes: 2 * mib}}, files: []string{"result"}},
		{name: "its running job alone is over it", more: homes, held: map[string]holding{"a": {limit: 3 * mib, bytes: 4 * mib}}},
	} {
		plan := planRemovals(slices.Concat(runs, tt.more), tt.held, tt.before, tt.lack)
		var files []string
		for _, run := range plan.files {
			files = append(files, run.id)
		}
		if !slices.Equal(plan.runs, tt.runs) || !slices.Equal(files, tt.files) {
			t.Errorf("%s: got the runs %q and the files of %q, want %q and %q", tt.name, plan.runs, files, tt.runs, tt.files)
		}
	}
}

func TestCachesGoBeforeTheFoldersOfJobs(t *testing.T) {
	t.Parallel()
	began := time.Unix(1_800_000_000, 0)
	idle := []endedRun{
		{id: "old", Tenant: "a", Bytes: 4, at: began, kind: jobFolder},
		{id: "new", Tenant: "a", Bytes: 4, at: began.Add(time.Hour), kind: jobFolder},
		{id: "cache", Tenant: "a", Bytes: 4, at: began.Add(2 * time.Hour), kind: tenantCache},
		{id: "other", Tenant: "b", Bytes: 4, at: began.Add(time.Hour), kind: jobFolder},
	}
	for _, tt := range []struct {
		limit  int64
		before time.Time
		want   []string
	}{
		{limit: 12},
		{limit: 8, want: []string{"cache"}},
		{limit: 4, want: []string{"cache", "old"}},
		{limit: 12, before: began.Add(time.Second), want: []string{"old"}},
	} {
		var got []string
		for _, folder := range planRemovals(slices.Clone(idle), map[string]holding{"a": {limit: tt.limit}}, tt.before, 0).folders {
			got = append(got, folder.id)
		}
		if !slices.Equal(got, tt.want) {
			t.Errorf("limit %d, before %v: got %q, want %q", tt.limit, tt.before, got, tt.want)
		}
	}
}

func TestWhichJobsEndForTheDisk(t *testing.T) {
	t.Parallel()
	jobs := func() []jobUsage {
		return []jobUsage{{"idle", 100, 100}, {"large", 300 * mib, 300 * mib}, {"medium", 200 * mib, 200 * mib}}
	}
	const roomy, full = 400 * mib, mib // The JobFloor of this disk is 100 MiB.
	for _, tt := range []struct {
		name string
		free int64
		red  holding
		want []string
	}{
		{"within the limit", roomy, holding{limit: 600 * mib, bytes: 500 * mib, jobs: jobs()}, nil},
		{"over the limit", roomy, holding{limit: 400 * mib, bytes: 500 * mib, jobs: jobs()}, []string{"large"}},
		{"far over the limit", roomy, holding{limit: 1, bytes: 900 * mib, jobs: jobs()}, []string{"large", "medium"}},
		{"other files fill the limit", roomy, holding{limit: 400 * mib, bytes: 500 * mib, jobs: []jobUsage{{"idle", 99 * mib, 100}, {"saver", mib, mib}}}, []string{"saver"}},
		{"a full disk", full, holding{keepReserve: true, bytes: 500 * mib, jobs: jobs()}, []string{"large"}},
		{"a full disk in an upgraded cluster", full, holding{bytes: 500 * mib, jobs: jobs()}, nil},
		{"something else fills the disk", full, holding{keepReserve: true, bytes: 60 * mib, jobs: []jobUsage{{"modest", 60 * mib, 60 * mib}}}, nil},
	} {
		blue := holding{keepReserve: true, bytes: 50 * mib, jobs: []jobUsage{{"blue", 50 * mib, 50 * mib}}}
		d := disk{Disk: workload.Disk{Size: 1000 * mib, Free: tt.free}}
		end := jobsToEnd(d, map[string]holding{"red": tt.red, "blue": blue}, map[string]int64{"red": tt.red.bytes, "blue": blue.bytes})
		if got := slices.Sorted(maps.Keys(end)); !slices.Equal(got, tt.want) {
			t.Errorf("%s: got %q, want %q", tt.name, got, tt.want)
		}
	}
}

// Links count once or not at all, and a path that is too long to name hides nothing.
func TestUsageCountsWhatTakesRoom(t *testing.T) {
	t.Parallel()
	dir, outside := t.TempDir(), t.TempDir()
	root, err := os.OpenRoot(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer root.Close()
	deep := strings.Repeat(strings.Repeat("d", 250)+"/", 20)
	for _, err := range []error{root.MkdirAll(deep, 0o700), root.WriteFile(deep+"model", []byte("x"), 0o600), root.Link(deep+"model", deep+"again"),
		root.WriteFile("log", nil, 0o600), root.Symlink(outside, "link"), os.WriteFile(filepath.Join(outside, "data"), nil, 0o600)} {
		if err != nil {
			t.Fatal(err)
		}
	}
	d := (&Runner{config: Config{Root: dir}}).statDisk()
	d.perFile = mib
	if all, below := d.usage(dir); all != 23*mib || below != 21*mib {
		t.Errorf("got %d files in all and %d below, want 23 and 21", all/mib, below/mib)
	}
}
