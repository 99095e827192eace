//go:build linux

package shim

import (
	"bytes"
	"context"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"github.com/sluice-project/sluice/workload/checkpoint"
)

// Pace of reading what the workload says: while it runs, and while somebody
// waits for it to save.
const (
	listenEvery = 500 * time.Millisecond
	awaitEvery  = 10 * time.Millisecond
)

// maxBacklog is how much of a progress file is read at once; of more only the
// end is, as only the newest lines count.
const maxBacklog = 1 << 20

// proofLimit bounds how long the last checkpoint of a workload that has ended
// may take to verify.
const proofLimit = 30 * time.Second

// answerWait is how long a workload that may not have seen the order to prepare
// yet, when it told of a checkpoint, has to tell of the one that answers it.
const answerWait = time.Second

// listener reads what a workload says of itself, verifies the checkpoints that
// it claims, and answers in its file of orders.
type listener struct {
	spec   *Spec
	orders *os.File // nil = none
	began  time.Time

	mu      sync.Mutex                  // one reader at a time: verifying may take minutes
	offset  int64                       // of the first byte not read yet
	kept    []checkpoint.Kept           // up to the newest acknowledged
	checked map[string]checkpoint.Saved // what was verified of the newest step, by path
	looked  time.Time                   // when what was there had been read

	sum      sync.Mutex
	progress checkpoint.Progress
	told     bool      // at least one line could be read
	held     time.Time // the run up to here is in an acknowledged checkpoint
	prepared time.Time // when the workload was told to save; zero = not yet
	answers  int64     // offset at which its answers to that begin
	after    bool      // a checkpoint was acknowledged that it told of since
	free     time.Time // from when on one of those is the answer; zero = none is
	whole    bool      // no other process of the job can have more of the newest step to save
	torn     bool      // the newest that it told of was refused: it may save again
}

// claim is a checkpoint that a workload tells of.
type claim struct {
	checkpoint.Line
	at int64 // offset of its line
}

// newListener prepares the file of orders before the workload runs, so that no
// link of its making can be followed.
func newListener(spec *Spec) (*listener, error) {
	l := &listener{spec: spec, began: time.Now(), looked: time.Now()}
	if spec.Orders == "" {
		return l, nil
	}
	f, err := os.OpenFile(spec.Orders, os.O_WRONLY|os.O_CREATE|os.O_EXCL|os.O_APPEND|unix.O_NOFOLLOW, 0o644)
	l.orders = f
	return l, err
}

// tell appends one order. A workload that does not read loses nothing by a
// disk that is full.
func (l *listener) tell(o checkpoint.Order) {
	if l.orders != nil {
		l.orders.Write(o.Encode())
	}
}

// prepare tells the workload to save and end within grace.
func (l *listener) prepare(grace time.Duration) {
	// What was written before was no answer, though it may be read only now.
	var stat unix.Stat_t
	unix.Lstat(l.spec.Progress, &stat)
	l.sum.Lock()
	now := time.Now()
	l.prepared, l.answers = now, stat.Size
	l.sum.Unlock()
	l.tell(checkpoint.Order{Order: checkpoint.Prepare, GraceMs: grace.Milliseconds(), UntilMs: now.Add(grace).UnixMilli()})
}

// saved reports whether the workload's answer to prepare is acknowledged, where
// all that it had told by then has been heard.
func (l *listener) saved(then time.Time) bool {
	l.sum.Lock()
	defer l.sum.Unlock()
	return !l.free.IsZero() && !then.Before(l.free) && !l.torn && l.whole
}

// snapshot is what is known now, nil where the workload has said nothing.
func (l *listener) snapshot() *checkpoint.Progress {
	l.sum.Lock()
	defer l.sum.Unlock()
	if !l.told {
		return nil
	}
	return l.progress.Clone()
}

// listen reads what is new. With last a line without its end counts, too.
func (l *listener) listen(ctx context.Context, last bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	var claims []claim
	before, from := l.looked, l.offset
	l.looked = time.Now()
	text, at := l.read(last)
	for line := range bytes.Lines(text) {
		m, err := checkpoint.ParseLine(line)
		if err == nil {
			l.note(m)
			if m.Checkpoint {
				if rel, err := filepath.Rel(l.spec.Checkpoints, m.Path); err == nil && filepath.IsAbs(m.Path) && filepath.IsLocal(rel) {
					m.Path = rel
				}
				claims = append(claims, claim{m, at})
			}
		}
		at += int64(len(line))
	}
	if !l.judge(ctx, claims, before, last) {
		// Time was up, which is no fault of a claim: whoever looks next, at
		// the latest after the end, judges all of it anew.
		l.looked, l.offset = before, from
	}
}

// judge verifies the claims of one look, which were not there before. The newest step with a good claim
// counts, and all its claims are verified; a torn step leaves the one before. Older steps are taken at
// their word. It returns false if time was up before it could tell.
func (l *listener) judge(ctx context.Context, claims []claim, before time.Time, last bool) bool {
	var good []claim // The newest is first.
	var verified []checkpoint.Saved
	var written time.Time
	torn := false
	for _, c := range slices.Backward(claims) {
		repeated := func(g claim) bool { return g.Step == c.Step && g.Part == c.Part && g.Path == c.Path }
		if len(good) > 0 && (c.Step != good[0].Step || slices.ContainsFunc(good, repeated)) {
			good = append(good, c)
			continue
		}
		saved := checkpoint.Saved{Step: c.Step, Path: c.Path, Bytes: c.Bytes, SHA256: c.SHA256}
		at, err := l.verify(ctx, &saved)
		if err != nil && ctx.Err() != nil && !last {
			return false
		}
		if err != nil {
			torn = true
			l.refuse(c.Step, err)
			continue
		}
		c.Bytes = saved.Bytes
		good, verified = append(good, c), append(verified, saved)
		if at.After(written) {
			written = at
		}
	}
	if len(good) == 0 {
		return true
	}
	slices.Reverse(good)
	kept := l.kept
	for _, c := range good {
		kept = checkpoint.Add(kept, c.Line, len(l.spec.Devices))
	}
	step := good[len(good)-1].Step
	if err := l.mark(checkpoint.MarkerOf(kept)); err != nil {
		l.refuse(step, err)
		return true
	}
	l.kept = kept
	if l.checked == nil {
		l.checked = map[string]checkpoint.Saved{}
	}
	maps.DeleteFunc(l.checked, func(_ string, s checkpoint.Saved) bool { return s.Step != step })
	for _, s := range verified[:min(len(verified), checkpoint.MaxNodeParts)] {
		if _, known := l.checked[s.Path]; known || len(l.checked) < checkpoint.MaxNodeParts {
			l.checked[s.Path] = s
		}
	}
	l.acknowledge(good, torn, before, written)
	return true
}

// counted returns the newest step that all of this node's writers have reported, as far as the node can tell.
func (l *listener) counted() checkpoint.Saved {
	k := l.kept[len(l.kept)-1]
	if k.Short && len(l.kept) > 1 {
		k = l.kept[len(l.kept)-2]
	}
	s := checkpoint.Saved{Step: k.Step, Path: k.Path, Share: k.Share, Proof: checkpoint.ByWord}
	for i, path := range k.Paths() {
		c, ok := l.checked[path]
		if !ok || c.Step != k.Step {
			continue
		}
		s.Bytes += c.Bytes
		if i == 0 || c.Proof == checkpoint.BySize {
			s.Proof, s.SHA256 = c.Proof, c.SHA256
		}
	}
	return s
}

// isWhole reports whether this node has all of a checkpoint. Without declared parts, that is certain
// only if the job has no other node, and no device without a report.
func (l *listener) isWhole(s checkpoint.Saved) bool {
	if s.Parts > 0 {
		return checkpoint.Covers(s.Held, s.Parts)
	}
	return l.spec.Nodes <= 1 && 1+len(s.More) >= len(l.spec.Devices)
}

func (l *listener) note(m checkpoint.Line) {
	l.sum.Lock()
	defer l.sum.Unlock()
	l.told = true
	p := &l.progress
	p.Step, p.AtMs = m.Step, time.Now().UnixMilli()
	p.Finished = p.Finished || m.Finished
	if m.Steps > 0 {
		p.Steps = m.Steps
	}
	if m.Loss != nil {
		p.Loss = m.Loss
	}
}

func (l *listener) refuse(step int64, why error) {
	l.sum.Lock()
	l.torn = true
	l.progress.Refused++
	l.progress.Why = why.Error()
	l.sum.Unlock()
	l.tell(checkpoint.Order{Order: checkpoint.Refused, Step: step, Why: why.Error()})
}

// acknowledge notes and answers the step of the last of claims, which was found whole. Its claims were
// not there yet before; its newest file was last written then.
func (l *listener) acknowledge(claims []claim, torn bool, before, written time.Time) {
	now := time.Now()
	newest, saved := claims[len(claims)-1], l.counted()
	saved.SaveMs = newest.SaveMs
	// First the answer, as the release may follow at once from the rest.
	l.tell(checkpoint.Order{Order: checkpoint.Acknowledged, Step: newest.Step})
	l.sum.Lock()
	defer l.sum.Unlock()
	ahead := saved.Step != l.kept[len(l.kept)-1].Step // Some writers have begun a later step.
	l.torn, l.whole = torn, !ahead && l.isWhole(saved)
	old := l.progress.Saved
	again := old != nil && old.Step == saved.Step
	grown := again && len(saved.Held)+len(saved.More) > len(old.Held)+len(old.More)
	if ahead && again && !grown {
		return
	}
	// The file's own time tells when within the pause between two looks it was
	// complete. It is the job's to set, and therefore believed no further.
	l.held = before
	if written.After(before) && written.Before(now) {
		l.held = written
	}
	if !l.prepared.IsZero() && newest.at >= l.answers && !ahead {
		if l.held.Before(l.prepared) { // file systems count time in ticks
			l.held = l.prepared
		}
		l.after = true
		waiting := l.free.IsZero()
		for _, c := range claims { // what an older one answered is in this one, too
			if c.at >= l.answers {
				l.answered(c, now)
			}
		}
		if (waiting || grown) && !l.free.IsZero() {
			saved.SaveMs = max(now.Sub(l.prepared).Milliseconds(), 1)
		}
		saved.Answer = !l.free.IsZero() && !torn
	}
	saved.AtMs = l.held.UnixMilli()
	l.progress.Saved = &saved
}

// answered notes from when on a claim that was told after the order to prepare
// answers it; l.sum is held. A save may have been under way when the order came,
// or the workload was a step further before it saw it: its answer is then yet to
// come, and the release must not overtake that.
func (l *listener) answered(c claim, now time.Time) {
	free := l.prepared
	if c.Answer == nil {
		free = now.Add(answerWait)
	} else if !*c.Answer {
		return
	}
	if l.free.IsZero() || free.Before(l.free) {
		l.free = free
	}
}

// finish reads the last words of a workload that has ended and says how much of
// its run is lost: all since the newest acknowledged checkpoint, up to when it
// was told to save or else ended. nil where it never said anything.
func (l *listener) finish(ended time.Time, succeeded bool) *checkpoint.Progress {
	ctx, cancel := context.WithTimeout(context.Background(), proofLimit)
	defer cancel()
	l.listen(ctx, true)
	p := l.snapshot()
	if p == nil {
		return nil
	}
	l.sum.Lock()
	defer l.sum.Unlock()
	until, since := ended, l.began
	if !l.prepared.IsZero() && l.prepared.Before(ended) {
		until = l.prepared
	}
	if p.Saved != nil {
		since = l.held
	}
	p.Answered = l.after // it has ended: no other will come
	if !succeeded {
		p.LostMs = max(until.Sub(since).Milliseconds(), 0)
	}
	return p
}

// OpenProgress opens the file in which the workload tells how far it is. The file belongs to a
// foreign program: no link is followed and no pipe waited for.
func (s *Spec) OpenProgress() (*os.File, error) {
	return s.Reach.Open(s.Progress, unix.O_RDONLY|unix.O_NOFOLLOW|unix.O_NONBLOCK)
}

// read returns the whole lines that are new, and the offset of the first.
func (l *listener) read(last bool) ([]byte, int64) {
	if l.spec.Progress == "" {
		return nil, 0
	}
	f, err := l.spec.OpenProgress()
	if err != nil {
		return nil, 0
	}
	defer f.Close()
	fd := int(f.Fd())
	var stat unix.Stat_t
	if unix.Fstat(fd, &stat) != nil || stat.Mode&unix.S_IFMT != unix.S_IFREG {
		return nil, 0
	}
	if stat.Size < l.offset { // begun anew
		l.offset = 0
	}
	skipped := stat.Size-l.offset > maxBacklog
	if skipped {
		l.offset = stat.Size - maxBacklog
	}
	buf := make([]byte, stat.Size-l.offset)
	n, err := unix.Pread(fd, buf, l.offset)
	if err != nil || n <= 0 {
		return nil, 0
	}
	buf = buf[:n]
	end := bytes.LastIndexByte(buf, '\n') + 1
	if last || end == 0 && n > checkpoint.MaxLine {
		end = n
	}
	start := 0
	if skipped { // the first line is cut
		start = bytes.IndexByte(buf[:end], '\n') + 1
	}
	from := l.offset + int64(start)
	l.offset += int64(end)
	return buf[start:end], from
}
