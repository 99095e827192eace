package etcd

import (
	"context"
	"encoding/json"
	"strings"

	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/workload"
)

// An etcd that was restored from a copy counts its revisions on from there, so that its
// next ones have been used before. Those who wait for a revision, and the log, which
// takes each once, need numbers that only grow. So a revision of the policy is etcd's
// plus a distance that stands in the key meta: 0 until a restored etcd makes it differ.
//
// That etcd holds an older copy shows in either of two numbers which the log has: its
// revision is lower, or so is the revision at which meta was last written, which every
// batch does. The second tells it also where etcd was restored with revisions bumped, or
// others have written to it since. What it holds is then followed by nobody before either
// the policy in force was put back into it, which every Apply does first and Settle where
// both are equal, or a person has said that the older one is right, by writing the word
// accepted into meta.

// Logged is the log's copy of what etcd holds, with the revision and the last batch that the
// log has of it; the zero value where there is none.
type Logged struct {
	Policy   *config.Set
	Revision int64
	Batch    int64
	Cluster  string // whose log it is
	Index    uint64 // of its newest entry
	// HoldsOrders says that the log is the home of Overrides: they only pass through etcd.
	HoldsOrders bool
}

// accepted, written into meta by hand, says that the older copy is right.
const accepted = "accept"

// mark is what the key meta holds: the note of the last batch and where the revisions
// of the policy stand.
type mark struct {
	note
	// Ahead is by how much the policy's revisions are ahead of etcd's. Where At is set,
	// it is such that the batch which wrote this has revision At: a batch does not know
	// its revision of etcd beforehand.
	Ahead int64 `json:"ahead,omitempty"`
	At    int64 `json:"revision,omitempty"`
	// Known is the highest Index of any batch.
	Known uint64 `json:"known,omitempty"`
	// Gone are the documents that the batch deleted.
	Gone []config.Key `json:"gone,omitempty"`
}

func (m mark) line() string {
	data, err := json.Marshal(m)
	if err != nil { // strings and integers always marshal
		return "{}"
	}
	return string(data)
}

// position is where etcd stands: what a write after it is compared with.
type position struct {
	raw      int64  // revision of etcd
	meta     int64  // revision of etcd at which meta was written; 0 = never
	cluster  uint64 // its id
	ahead    int64  // by how much the policy's revision is
	batch    int64  // revision of the policy at which meta was written; 0 = never
	known    uint64 // how far any batch knew the log
	gone     []config.Word
	accepted bool
	live     map[config.Key]bool // documents, also invalid ones
	logged   Logged              // as it was before etcd was asked
}

// locate reads the key meta, which may have been written by hand.
func (p *position) locate(value string, modified int64) {
	var m mark
	p.accepted = strings.TrimSpace(value) == accepted
	if json.Unmarshal([]byte(value), &m) != nil {
		m = mark{}
	}
	p.meta, p.ahead = modified, m.Ahead
	if m.Log == p.logged.Cluster {
		p.known = m.Known
	}
	if m.At > 0 {
		p.ahead = m.At - modified
	}
	p.batch = modified + p.ahead
	for _, key := range m.Gone {
		p.gone = append(p.gone, m.word(key))
	}
}

// older reports whether etcd holds an older copy than the log. What the log has was in
// etcd before this read began, so that no answer which was merely late can look like it.
func (p *position) older() bool {
	return p.logged.Revision > 0 && (p.raw+p.ahead < p.logged.Revision || p.batch < p.logged.Batch)
}

// batchSize is how many documents are put back at once.
const batchSize = 50

// Settle ends the time of an older copy where nobody has to decide: etcd is new and holds
// nothing, the copy says what is in force anyway, or a person has accepted it. It reports
// whether it did.
func (s *Source) Settle(ctx context.Context) (bool, error) {
	now, at, err := s.read(ctx)
	switch {
	case err != nil:
		return false, err
	case !now.Regressed:
		return true, nil
	case at.accepted:
		_, done, err := s.commit(ctx, nil, mark{note: note{Actor: "scheduler", Comment: "the older copy was accepted", Log: at.logged.Cluster}, At: at.logged.Revision + 1, Known: at.logged.Index}, at.raw, at.meta)
		return done, err
	case at.meta == 0 && len(at.live) == 0:
	case !at.logged.own(now.Set()).Equal(at.logged.own(at.logged.Policy)):
		return false, nil
	}
	return s.putBack(ctx, now, at)
}

// putBack makes etcd hold the policy in force again, under the revision that the log has
// for it. Until its last batch etcd goes on counting as an older copy, so that no half of
// it is followed. It reports whether it did; not where somebody else has written meanwhile.
func (s *Source) putBack(ctx context.Context, now config.Snapshot, at position) (bool, error) {
	edits := differences(now.Set(), at.logged.Policy)
	raw, meta := at.raw, at.meta
	for done := false; !done; {
		part := edits[:min(batchSize, len(edits))]
		edits = edits[len(part):]
		m := mark{note: note{Actor: "scheduler", Comment: "put back after etcd held an older copy", Index: at.logged.Index, Log: at.logged.Cluster}, At: 1, Known: at.logged.Index}
		if done = len(edits) == 0; done {
			m.At = at.logged.Revision
		}
		ops, err := s.operations(m.note, part, func(config.Key) bool { return false })
		if err != nil {
			return false, err
		}
		var ok bool
		if raw, ok, err = s.commit(ctx, ops, m, raw, meta); err != nil || !ok {
			return false, err
		}
		meta = raw
	}
	return true, nil
}

// differences are the edits that turn one policy into another.
func differences(from, to *config.Set) (edits []config.Edit) {
	for d := range to.All() {
		if old, there := from.Get(d.Key()); there && old.Equal(d) {
			continue
		}
		// The log's have been encoded since they were read; they are written as read.
		if read, err := decode(d.Key(), d.Key().String(), config.Render(d)); err == nil {
			d = *read
		}
		edits = append(edits, config.Edit{Put: &d})
	}
	for d := range from.All() {
		if _, stays := to.Get(d.Key()); !stays {
			key := d.Key()
			edits = append(edits, config.Edit{Delete: &key})
		}
	}
	return edits
}

// errOlder is what who writes is told when etcd cannot be put right.
func errOlder(prefix string) error {
	return workload.Errorf(workload.Conflict, "etcd holds an older copy of the policy, and others write to it: nothing was changed").
		Hint("find the program that writes below %s, then apply again", prefix)
}
