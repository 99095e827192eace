package shim

import (
	"bufio"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/sluice-project/sluice/workload/checkpoint"
)

// told is a workload's side of the contract, in a directory of its own.
type told struct {
	t    *testing.T
	l    *listener
	spec Spec
}

func newTold(t *testing.T) *told {
	dir := t.TempDir()
	w := &told{t: t, spec: Spec{Progress: filepath.Join(dir, "progress"), Orders: filepath.Join(dir, "orders"), Checkpoints: filepath.Join(dir, "epoch-5"), NodeRank: 2}}
	if err := os.Mkdir(w.spec.Checkpoints, 0o755); err != nil {
		t.Fatal(err)
	}
	var err error
	if w.l, err = newListener(&w.spec); err != nil {
		t.Fatal(err)
	}
	return w
}

func (w *told) file(name, text string) string {
	w.t.Helper()
	path := filepath.Join(w.spec.Checkpoints, name)
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		w.t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		w.t.Fatal(err)
	}
	return path
}

func digest(text string) string {
	sum := sha256.Sum256([]byte(text))
	return hex.EncodeToString(sum[:])
}

func (w *told) say(line string) {
	w.t.Helper()
	f, err := os.OpenFile(w.spec.Progress, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err == nil {
		_, err = f.WriteString(line)
		f.Close()
	}
	if err != nil {
		w.t.Fatal(err)
	}
	w.l.listen(w.t.Context(), false)
}

// answers are the kinds of all orders so far.
func (w *told) answers() string {
	f, err := os.Open(w.spec.Orders)
	if err != nil {
		w.t.Fatal(err)
	}
	defer f.Close()
	var kinds []string
	for in := bufio.NewScanner(f); in.Scan(); {
		var o checkpoint.Order
		if err := json.Unmarshal(in.Bytes(), &o); err != nil {
			w.t.Errorf("order %q: %v", in.Text(), err)
		}
		kinds = append(kinds, fmt.Sprintf("%s %d", o.Order, o.Step))
	}
	return strings.Join(kinds, ", ")
}

func TestOnlyWholeCheckpointsAreAcknowledged(t *testing.T) {
	for _, tt := range []struct {
		name, line string
		prepare    func(w *told)
		proof      checkpoint.Proof // empty = refused
		why        string
	}{
		{name: "word", line: `"checkpoint":true`, proof: checkpoint.ByWord},
		{name: "size", line: `"checkpoint":true,"path":"a","bytes":5`, proof: checkpoint.BySize},
		{name: "digest", line: `"checkpoint":true,"path":"a","bytes":5,"sha256":"` + digest("whole") + `"`, proof: checkpoint.ByDigest},
		{name: "directory", line: `"checkpoint":true,"path":"d","bytes":3,"sha256":"` + digest(digest("xy")+"  p/one\n"+digest("z")+"  two\n") + `"`, proof: checkpoint.ByDigest},
		{name: "short", line: `"checkpoint":true,"path":"a","bytes":6`, why: "it has 5 bytes, not the 6 reported"},
		{name: "torn", line: `"checkpoint":true,"path":"a","sha256":"` + digest("whole!") + `"`, why: "digest differs"},
		{name: "missing", line: `"checkpoint":true,"path":"b"`, why: "no such file"},
		{name: "outside", line: `"checkpoint":true,"path":"../progress"`, why: "outside"},
		{name: "elsewhere", line: `"checkpoint":true,"path":"/etc/passwd"`, why: "outside"},
		{name: "link out", line: `"checkpoint":true,"path":"out"`, why: "escapes", prepare: func(w *told) { os.Symlink("/etc/passwd", filepath.Join(w.spec.Checkpoints, "out")) }},
		{name: "link in a directory", line: `"checkpoint":true,"path":"d"`, why: "", prepare: func(w *told) { os.Symlink("/etc/passwd", filepath.Join(w.spec.Checkpoints, "d", "out")) }},
		{name: "pipe", line: `"checkpoint":true,"path":"pipe"`, why: "plain file", prepare: func(w *told) { unix.Mkfifo(filepath.Join(w.spec.Checkpoints, "pipe"), 0o600) }},
	} {
		t.Run(tt.name, func(t *testing.T) {
			w := newTold(t)
			w.file("a", "whole")
			w.file("d/p/one", "xy")
			w.file("d/two", "z")
			if tt.prepare != nil {
				tt.prepare(w)
			}
			w.say(`{"step":7,` + tt.line + "}\n")
			p := w.l.snapshot()
			if tt.proof == "" {
				if p.Saved != nil || p.Refused != 1 || !strings.Contains(p.Why, tt.why) || w.answers() != "refused 7" {
					t.Errorf("%+v, told %q", p, w.answers())
				}
				return
			}
			if p.Saved == nil || p.Saved.Step != 7 || p.Saved.Proof != tt.proof || w.answers() != "acknowledged 7" {
				t.Fatalf("%+v, told %q", p, w.answers())
			}
			var marked checkpoint.Saved
			if err := ReadJSON(w.spec.Checkpoints, checkpoint.MarkerName(2), &marked); err != nil || marked.Step != 7 || marked.Path != p.Saved.Path {
				t.Errorf("marker %+v, %v", marked, err)
			}
		})
	}
}

// Torn after good leaves the good one, also where both are read at once.
func TestTheNewestWholeCheckpointStands(t *testing.T) {
	w := newTold(t)
	w.file("a", "whole")
	w.file("b", "half")
	good, torn := `{"step":3,"checkpoint":true,"path":"a","bytes":5}`+"\n", `{"step":6,"checkpoint":true,"path":"b","bytes":8}`+"\n"
	w.say(good + `{"step":5}` + "\n" + torn)
	if p := w.l.snapshot(); p.Saved == nil || p.Saved.Step != 3 || p.Step != 6 || p.Refused != 1 || w.answers() != "refused 6, acknowledged 3" {
		t.Errorf("%+v, told %q", p, w.answers())
	}
	w.say(`{"step":9,"checkpoint":true,"path":"b","by`)
	if p := w.l.snapshot(); p.Step != 6 {
		t.Errorf("half a line is read: %+v", p)
	}
	w.say(`tes":4}` + "\n")
	if p := w.l.snapshot(); p.Saved.Step != 9 {
		t.Errorf("%+v", p)
	}
	os.WriteFile(w.spec.Progress, []byte(`{"step":1}`+"\n"), 0o600) // begun anew
	w.l.listen(t.Context(), false)
	if p := w.l.snapshot(); p.Step != 1 || p.Saved.Step != 9 {
		t.Errorf("%+v", p)
	}
}

// Time that is up while a checkpoint is read refuses nothing: it is judged when
// the workload has ended.
func TestAClaimThatWasNotReadInTimeIsJudgedLater(t *testing.T) {
	w := newTold(t)
	w.file("a", "whole")
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	os.WriteFile(w.spec.Progress, []byte(`{"step":3,"checkpoint":true,"path":"a","sha256":"`+digest("whole")+`"}`+"\n"), 0o600)
	w.l.listen(ctx, false)
	if p := w.l.snapshot(); p.Saved != nil || p.Refused != 0 || w.answers() != "" {
		t.Errorf("%+v, told %q", p, w.answers())
	}
	if p := w.l.finish(time.Now(), false); p.Saved == nil || p.Saved.Step != 3 || p.Refused != 0 {
		t.Errorf("%+v", p)
	}
}

func TestWhatWasSaidBeforeIsNoAnswer(t *testing.T) {
	w := newTold(t)
	os.WriteFile(w.spec.Progress, []byte(`{"step":3,"checkpoint":true}`+"\n"), 0o600)
	w.l.prepare(time.Minute)
	w.l.listen(t.Context(), false)
	later := time.Now().Add(time.Minute)
	if w.l.saved(later) || w.l.snapshot().Saved == nil {
		t.Error("a save of before the order is taken for the answer to it")
	}
	w.say(`{"step":4,"checkpoint":true}` + "\n")
	if !w.l.saved(later) {
		t.Error("the answer is not")
	}
	if p := w.l.finish(time.Now(), false); p.LostMs != 0 || !p.Answered {
		t.Errorf("%+v", p)
	}
}

// A job may tell of a scheduled save after the order to prepare and before it
// has seen that: the release must not overtake what it saves in answer.
func TestTheReleaseWaitsForTheAnswer(t *testing.T) {
	no, yes := false, true
	for _, tt := range []struct {
		name              string
		scheduled, answer *bool
		waits             time.Duration // least and most after the scheduled save
		most              time.Duration
	}{
		{"says nothing", nil, nil, answerWait / 2, 2 * answerWait},
		{"says which", &no, &yes, time.Hour, 0},
		{"answers with it", &yes, nil, 0, 0},
	} {
		t.Run(tt.name, func(t *testing.T) {
			w := newTold(t)
			w.l.prepare(time.Minute)
			w.say(string(checkpoint.Line{Step: 280, Checkpoint: true, Answer: tt.scheduled}.Encode()))
			heard := time.Now()
			if tt.waits > 0 && w.l.saved(heard.Add(tt.waits)) || tt.most > 0 && !w.l.saved(heard.Add(tt.most)) {
				t.Errorf("released at the wrong time: %v after the order", w.l.free.Sub(w.l.prepared))
			}
			w.say(string(checkpoint.Line{Step: 291, Checkpoint: true, Answer: tt.answer}.Encode()))
			if got := w.answers(); !w.l.saved(heard.Add(2*answerWait)) || got != "prepare 0, acknowledged 280, acknowledged 291" {
				t.Errorf("not released after the answer, told %q", got)
			}
		})
	}
}

// After a refusal there is time to save again, whatever was acknowledged before.
func TestTheReleaseWaitsForWhoWasRefused(t *testing.T) {
	whole, torn := `{"step":280,"checkpoint":true}`+"\n", `{"step":291,"checkpoint":true,"path":"none"}`+"\n"
	for _, said := range [][]string{{whole, torn}, {whole + torn}} {
		w := newTold(t)
		w.l.prepare(time.Minute)
		for _, lines := range said {
			w.say(lines)
		}
		later := time.Now().Add(time.Hour)
		if w.l.saved(later) {
			t.Errorf("released after a refusal, told %q", w.answers())
		}
		if w.say(`{"step":291,"checkpoint":true}` + "\n"); !w.l.saved(later) {
			t.Errorf("not released after it saved again, told %q", w.answers())
		}
	}
}

func TestLostIsWhatNoCheckpointHolds(t *testing.T) {
	w := newTold(t)
	w.l.began = time.Now().Add(-time.Hour)
	if p := w.l.finish(time.Now(), false); p != nil {
		t.Errorf("a job that told nothing has %+v", p)
	}
	w.say(`{"step":1}` + "\n")
	if p := w.l.finish(time.Now(), false); p.LostMs < 3_599_000 || p.LostMs > 3_700_000 {
		t.Errorf("all of an hour is lost, told %d ms", p.LostMs)
	}
	if p := w.l.finish(time.Now(), true); p.LostMs != 0 {
		t.Errorf("it succeeded and lost %d ms", p.LostMs)
	}
	w.say(`{"step":2,"checkpoint":true}` + "\n")
	ended := time.Now().Add(10 * time.Minute)
	if p := w.l.finish(ended, false); p.LostMs < 599_000 || p.LostMs > 602_000 {
		t.Errorf("ten minutes are lost, told %d ms", p.LostMs)
	}
	w.l.prepared = time.Now().Add(4 * time.Minute)
	if p := w.l.finish(ended, false); p.LostMs < 239_000 || p.LostMs > 242_000 {
		t.Errorf("four minutes until it was told to save are lost, told %d ms", p.LostMs)
	}
}

// The file of orders is made before the workload runs: a link in its place
// must not be followed.
func TestOrdersFollowNoLink(t *testing.T) {
	dir := t.TempDir()
	target := filepath.Join(dir, "precious")
	os.WriteFile(target, []byte("x"), 0o600)
	os.Symlink(target, filepath.Join(dir, "orders"))
	if _, err := newListener(&Spec{Orders: filepath.Join(dir, "orders")}); err == nil {
		t.Error("a link is followed")
	}
	// A pipe as progress file is not waited for, a link not followed.
	unix.Mkfifo(filepath.Join(dir, "pipe"), 0o600)
	for _, name := range []string{"pipe", "orders"} {
		l, err := newListener(&Spec{Progress: filepath.Join(dir, name)})
		if err != nil {
			t.Fatal(err)
		}
		if l.listen(t.Context(), true); l.snapshot() != nil {
			t.Errorf("%s is read", name)
		}
	}
}

func TestTheReleaseWaitsForEveryWriter(t *testing.T) {
	for name, tt := range map[string]struct {
		nodes, devices int
		reports        []string // Only the last may release the node.
		released       bool
	}{
		"the whole job's":             {2, 2, []string{`"path":"a","parts":1`}, true},
		"two parts":                   {1, 2, []string{`"path":"b","part":1,"parts":2`, `"path":"b","part":1,"parts":2`, `"path":"a","parts":2`}, true},
		"a part on another node":      {2, 1, []string{`"path":"a","parts":2`}, false},
		"undeclared, on one device":   {1, 1, []string{`"path":"a"`}, true},
		"undeclared, for each device": {1, 2, []string{`"path":"a"`, `"path":"b"`}, true},
		"undeclared, on two nodes":    {2, 1, []string{`"path":"a"`}, false},
	} {
		w := newTold(t)
		w.spec.Nodes, w.spec.Devices = tt.nodes, make([]string, tt.devices)
		w.file("a", "one")
		w.file("b", "two")
		w.l.prepare(time.Minute)
		for i, report := range tt.reports {
			w.say(`{"step":7,"checkpoint":true,"answer":true,` + report + "}\n")
			want := tt.released && i == len(tt.reports)-1
			if got := w.l.saved(time.Now()); got != want {
				t.Errorf("%s: released after report %d: got %v, want %v", name, i+1, got, want)
			}
		}
	}
}

func TestAStepCountsOnceAllItsWritersHaveReported(t *testing.T) {
	for _, parts := range []int{0, 4} {
		w := newTold(t)
		w.spec.Devices = make([]string, 2)
		report := func(step int64, index int) string {
			name := fmt.Sprint(step, "-", index)
			w.file(name, "shard")
			return string(checkpoint.Line{Step: step, Checkpoint: true, Path: name, Part: min(index, parts), Parts: parts}.Encode())
		}
		w.say(report(10, 0) + report(10, 1))
		w.say(report(20, 1))
		if got := w.l.snapshot().Saved; got.Step != 10 || got.Bytes != 10 {
			t.Errorf("%d parts: got %+v, want 10 bytes of step 10", parts, got)
		}
		w.say(report(20, 0))
		if got := w.l.snapshot().Saved; got.Step != 20 || got.Bytes != 10 || got.Path != "20-0" {
			t.Errorf("%d parts: got %+v, want 10 bytes of step 20", parts, got)
		}
	}
}

func TestEveryPartOfAStepIsVerified(t *testing.T) {
	w := newTold(t)
	w.file("b", "two")
	w.l.prepare(time.Minute)
	w.say(`{"step":7,"checkpoint":true,"path":"a","parts":2}` + "\n" + `{"step":7,"checkpoint":true,"path":"b","part":1,"parts":2}` + "\n")
	if p := w.l.snapshot(); p.Refused != 1 || len(p.Saved.Held) != 1 || w.l.saved(time.Now().Add(time.Hour)) {
		t.Errorf("got %+v and %+v, want one part refused and no release", p, p.Saved)
	}
}
