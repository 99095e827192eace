//go:build linux

package shim

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/test/expect"
)

func TestWhatCountsAsASave(t *testing.T) {
	const mib = 1 << 20
	// A sample lists the sizes of the open files, and the seconds at which closed ones have last changed.
	type sample struct {
		at      float64
		open    map[string]int64
		changed map[string]float64
		want    string
	}
	type open = map[string]int64
	type changed = map[string]float64
	for name, samples := range map[string][]sample{
		"a log from the start": {{at: 2, open: open{"log": 0}}, {at: 12, open: open{"log": 900}, changed: changed{"log": 12}}},
		"the job's own code":   {{at: 0.5, changed: changed{"train.py": -0.1, "config": 0.4}}},
		"a save and its quiet time": {
			{at: 20, open: open{"a": 5}, want: "a"}, {at: 35, open: open{"a": 15}, want: "a"},
			{at: 36, changed: changed{"a": 35.5}, want: "a"}, {at: 38, changed: changed{"a": 35.5}},
		},
		"a later log": {{at: 20, open: open{"log": 0}, want: "log"}, {at: 81, open: open{"log": 9000}}, {at: 82}},
		"a large save": {
			{at: 20, open: open{"a": 0}, want: "a"}, {at: 320, open: open{"a": 9000 * mib}, want: "a"},
			{at: 326, want: "a"}, {at: 331},
		},
		"a stream of data":     {{at: 20, open: open{"a": 0}, want: "a"}, {at: 700, open: open{"a": 9000 * mib}}},
		"a truncation":         {{at: 2, open: open{"a": 9}}, {at: 200, open: open{"a": 9}}, {at: 210, open: open{"a": 4}, want: "a"}},
		"a gap between files":  {{at: 20, changed: changed{"a": 19}, want: "a"}, {at: 22, changed: changed{"a": 19, "b": 21}, want: "b"}},
		"a heartbeat":          {{at: 20, changed: changed{"a": 19.5}, want: "a"}, {at: 21, changed: changed{"a": 20.5}}},
		"a heartbeat was open": {{at: 20, open: open{"a": 0}, want: "a"}, {at: 20.1, want: "a"}, {at: 21, open: open{"a": 0}, want: "a"}, {at: 21.1}},
		"the next save of one file": {
			{at: 20, changed: changed{"a": 19.5}, want: "a"}, {at: 50, changed: changed{"a": 49.5}, want: "a"},
		},
	} {
		w := saveWatch{started: time.Unix(1000, 0)}
		at := func(seconds float64) time.Time { return w.started.Add(time.Duration(seconds * float64(time.Second))) }
		file := func(path string) watchedFile { return watchedFile{id: FileID{Inode: uint64(path[0])}, path: path} }
		for _, s := range samples {
			var opened, closed []watchedFile
			for path, size := range s.open {
				f := file(path)
				f.path, f.size = "/"+path, size
				opened = append(opened, f)
			}
			for path, seconds := range s.changed {
				f := file(path)
				f.changed = at(seconds)
				closed = append(closed, f)
			}
			w.sampleOpen(at(s.at), nil, opened)
			w.sampleChanged(closed)
			if got := w.save(at(s.at), 0, nil).path; got != s.want && got != "/"+s.want {
				t.Errorf("%s, at %v s: got the save %q, want %q", name, s.at, got, s.want)
			}
		}
	}
}

func TestWhichChangesOfADirectoryCountAsASave(t *testing.T) {
	// Each sample is the second of a change, the digest of the names after it, and 1 if the job then counts as saving.
	for name, samples := range map[string][][3]float64{
		"a heartbeat by rename":         {{20, 1, 1}, {20.2, 1, 0}, {21, 1, 0}},
		"a deletion after a rest":       {{20, 1, 1}, {21, 2, 1}, {24, 1, 1}},
		"a deletion beside a heartbeat": {{20, 2, 1}, {20.2, 2, 0}, {20.4, 1, 1}, {20.6, 1, 1}, {22.6, 1, 0}},
		"a journal that comes and goes": {{20, 1, 1}, {20.6, 2, 1}, {21.2, 1, 1}, {21.8, 2, 1}, {22.4, 1, 1}, {23, 2, 0}, {23.6, 1, 0}},
	} {
		w := saveWatch{started: time.Unix(1000, 0)}
		for _, s := range samples {
			now := w.started.Add(time.Duration(s[0] * float64(time.Second)))
			w.sampleOpen(now, nil, nil)
			w.sampleChanged([]watchedFile{{path: "out", changed: now, names: uint64(s[1])}})
			if got, want := w.save(now, 0, nil).path != "", s[2] == 1; got != want {
				t.Errorf("%s, at %v s: got saving %t, want %t", name, s[0], got, want)
			}
		}
	}
}

func TestACopyMayAskForALongerQuietTime(t *testing.T) {
	w := saveWatch{started: time.Unix(1000, 0)}
	w.sampleChanged([]watchedFile{{path: "weights", changed: time.Unix(1020, 0)}})
	now := time.Unix(1025, 0)
	if usual, long := w.save(now, 0, nil).path, w.save(now, MaxQuietTime, nil).path; usual != "" || long != "weights" {
		t.Errorf("got the saves %q and %q after 5 s, want none and weights", usual, long)
	}
}

func TestWhatCountsAsALog(t *testing.T) {
	// A sample has the one file open, unless its size is negative.
	type sample struct {
		at, born, size int64
		appends, want  bool
	}
	for name, samples := range map[string][]sample{
		"it is opened for appending":   {{at: 2, size: -1}, {at: 20, appends: true, want: true}},
		"it is open from the start":    {{at: 2, born: -500, want: true}, {at: 12, born: -500, size: 9, want: true}},
		"a later one may be a save":    {{at: 12, size: -1}, {at: 20, born: 15}, {at: 81, born: 15, size: 9, want: true}},
		"it is rewritten slowly":       {{at: 12, size: -1}, {at: 20, born: 5}, {at: 500, born: 5, size: 9}},
		"it is rewritten at the start": {{at: 1, size: -1}, {at: 2}},
		"it is truncated":              {{at: 2, size: 9, want: true}, {at: 12, size: 4}, {at: 500, size: 20}},
	} {
		w := saveWatch{started: time.Unix(1000, 0)}
		for _, s := range samples {
			var files []watchedFile
			if s.size >= 0 {
				files = append(files, watchedFile{size: s.size, born: time.Unix(1000+s.born, 0), appends: s.appends})
			}
			w.sampleOpen(time.Unix(1000+s.at, 0), nil, files)
			if got := len(w.logs()) == 1; got != s.want {
				t.Errorf("%s, at %d s: got a log: %t, want %t", name, s.at, got, s.want)
			}
		}
	}
}

func TestASavesWritersAreThoseWhoseFileIsNoLog(t *testing.T) {
	const old = 1
	const fresh = 2
	for name, c := range map[string]struct {
		holders []int
		size    int64
		handler int
		want    runningSave
	}{
		"an old process opens a file":       {[]int{old}, 0, 0, runningSave{"a", []int{old}}},
		"a new process opens its log":       {[]int{fresh}, minSaveRate - 1, 0, runningSave{path: "a"}},
		"a new process writes a large file": {[]int{fresh}, minSaveRate, 0, runningSave{"a", []int{fresh}}},
		"both hold the file":                {[]int{old, fresh}, 0, 0, runningSave{"a", []int{old, fresh}}},
		"one of them has a handler":         {[]int{old, fresh}, 0, old, runningSave{}},
	} {
		w := saveWatch{started: time.Unix(1000, 0)}
		now := w.started.Add(2 * startupTime)
		var files []watchedFile
		for _, pid := range c.holders {
			files = append(files, watchedFile{path: "a", size: c.size, holders: []int{pid}})
		}
		w.sampleOpen(w.started.Add(startupTime), []int{old}, nil)
		w.sampleOpen(now, []int{old, fresh}, files)
		expect.Equal(t, name, w.save(now, 0, func(pid int) bool { return pid == c.handler }), c.want)
	}
}

func TestAFileIsNoLogWhileAnotherProcessSavesIntoIt(t *testing.T) {
	w := saveWatch{started: time.Unix(1000, 0)}
	w.sampleOpen(w.started.Add(startupTime), nil, []watchedFile{{appends: true}, {}})
	expect.Equal(t, "the logs", w.logs(), nil)
}
