package config

import (
	"context"

	"github.com/sluice-project/sluice/workload"
)

// Snapshot is the policy as a source holds it at a revision.
type Snapshot struct {
	// Revision grows with every change; 0 of an empty store.
	Revision int64 `json:"revision"`
	// Batch is the revision of the last change that was made by Apply; 0 where there
	// was none.
	Batch int64 `json:"batch,omitempty"`
	// Index is how far any change made by Apply knew the log; see Batch.
	Index uint64 `json:"index,omitempty"`
	// Documents that are valid, sorted by Key. Where the stored text of one is
	// invalid, its last good version that the source has seen stands here.
	Documents []Document `json:"documents"`
	// Invalid are the faults of stored documents, for an alarm.
	Invalid []Issue `json:"invalid,omitempty"`
	// Regressed means that the store holds an older copy than the policy in
	// force (restored from a backup). Documents are those of the copy; a reader
	// keeps the policy that it has until the store is put right.
	Regressed bool `json:"regressed,omitempty"`
	// Words are the last ones on documents that came by Apply, and on those which the last
	// Batch deleted.
	Words []Word `json:"words,omitempty"`
	// Orders describe the documents of kind Override, and those that a batch took back.
	Orders []PostedOrder `json:"orders,omitempty"`
	// Seen is the index that the reader's log had before the store was read.
	Seen uint64 `json:"seen,omitempty"`
}

// PostedOrder is a word on an Override as the store holds it.
type PostedOrder struct {
	Name       string
	Override   *Override // nil: it is taken back
	Unreadable bool      // Override is the last good version, if any
	Revision   int64     // of the policy, at which it was written
	Stamp      int64     // the same by the store's own count
	// Seen is the newest entry of the log that its writer had seen; 0 of a word that somebody
	// wrote by hand, which has no Actor either.
	Seen           uint64
	Actor, Comment string
	At             workload.Instant
}

// Key is the document's.
func (o PostedOrder) Key() Key { return Key{Kind: KindOverride, Name: o.Name} }

// Word is who changed a document, and why.
type Word struct {
	Key     Key    `json:"document"`
	Actor   string `json:"actor"`
	Comment string `json:"comment,omitempty"`
	From    string `json:"from,omitempty"`   // address
	Client  string `json:"client,omitempty"` // kind of program
	// Foreseen is what the whole change was to do; nil: nobody had asked.
	Foreseen *Foreseen `json:"foreseen,omitempty"`
}

// Foreseen is what a change of policy was to do by its preview.
type Foreseen struct {
	Devices  int64  `json:"devices,omitempty"` // that take up something else
	Cost     int64  `json:"cost,omitempty"`    // what it takes from the net, in millionths per hour
	Currency string `json:"currency,omitempty"`
	Unclear  bool   `json:"unclear,omitempty"` // the cost could not be told
}

// Set returns the snapshot's documents as a policy.
func (s Snapshot) Set() *Set { return NewSet(s.Documents...) }

// Edit is one change of a document: Put, or Delete of a key.
type Edit struct {
	Put    *Document `json:"put,omitempty"`
	Delete *Key      `json:"delete,omitempty"`
}

// Key returns what the edit is about.
func (e Edit) Key() Key {
	if e.Put != nil {
		return e.Put.Key()
	}
	if e.Delete != nil {
		return *e.Delete
	}
	return Key{}
}

// Batch is edits that are made together or not at all.
type Batch struct {
	Edits   []Edit `json:"edits"`
	Actor   string `json:"actor"`
	Comment string `json:"comment,omitempty"`
	// From and Client are the actor's address and kind of program.
	From   string `json:"from,omitempty"`
	Client string `json:"client,omitempty"`
	// Foreseen is what the edits were to do by their preview; nil: nobody had asked.
	Foreseen *Foreseen `json:"foreseen,omitempty"`
	// At is the writer's clock, recorded with each document.
	At workload.Instant `json:"at"`
	// Index is the newest entry of the log that the writer had seen; 0: not known.
	Index uint64 `json:"index,omitempty"`
}

// Version is one past state of a document.
type Version struct {
	Revision int64            `json:"revision"`
	Document *Document        `json:"document,omitempty"` // nil: deleted here, or the text is invalid
	Text     string           `json:"text,omitempty"`     // as stored
	Actor    string           `json:"actor,omitempty"`
	Comment  string           `json:"comment,omitempty"`
	At       workload.Instant `json:"at,omitempty"`
	Deleted  bool             `json:"deleted,omitempty"`
}

// AnyRevision as the check of Apply overwrites whatever is there.
const AnyRevision int64 = -1

// Source stores the policy. Every call ends by its own deadline.
type Source interface {
	// Load reads the whole policy. Errors: Unavailable.
	Load(ctx context.Context) (Snapshot, error)
	// Watch delivers the whole policy after every change beyond revision after,
	// the newest only where the reader is slow. It survives outages and
	// compaction, and closes the channel when ctx ends.
	Watch(ctx context.Context, after int64) <-chan Snapshot
	// Apply makes the edits if no document of the policy changed after revision
	// check (or with AnyRevision regardless) and returns the new revision.
	// Errors: Invalid (the policy would be), Conflict (something changed since
	// check), Exhausted (too many or too large), Unavailable.
	Apply(ctx context.Context, batch Batch, check int64) (int64, error)
	// History lists what is still known of a document, newest first.
	// Errors: NotFound, Unavailable.
	History(ctx context.Context, key Key) ([]Version, error)
}
