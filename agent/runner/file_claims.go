package runner

import (
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/sluice-project/sluice/agent/runner/shim"
	"github.com/sluice-project/sluice/workload"
)

// notesFile lies in Config.Data.
const notesFile = "stored-files.json"

// fileNote is what the node remembers about one job's files, also over a restart.
type fileNote struct {
	Key JobKey    `json:"key"`
	At  time.Time `json:"at"`
	// Run is the run that the note is about. Another run of the job ends the note.
	Run       string    `json:"run,omitempty"`
	KeepUntil time.Time `json:"keep_until,omitzero"`
	Removal   string    `json:"removal,omitempty"`
	// Succeeded stands in for the order that an older leader does not send.
	Succeeded bool `json:"succeeded,omitempty"`
}

// fileClaims knows which jobs' files Prune may remove.
type fileClaims struct {
	mu      sync.Mutex
	order   *workload.FilesOrder
	current bool // The order comes from a leader that is still connected.
	notes   map[JobKey]fileNote
	unsaved bool
}

// claim says why a job's files stay.
type claim int

const (
	unclaimed claim = iota
	claimedOpen
	claimedStopped // The job has stopped at a disk limit, or a copy of its files went unused. Its owner still has time.
)

// SetFilesOrder takes the order of the node's newest plan. Without one, every job counts as open until it succeeds here.
func (r *Runner) SetFilesOrder(order *workload.FilesOrder) {
	r.claims.mu.Lock()
	r.claims.order, r.claims.current = order, true
	r.claims.mu.Unlock()
	if order == nil {
		return
	}
	r.shares.mu.Lock()
	defer r.shares.mu.Unlock()
	for tenant, limit := range order.Limits { // The loop fills a map, so order does not matter.
		r.shares.setLimit(tenant, limit)
	}
}

// PauseExpiry keeps jobs' files from removal by age until the next order. A job may be requeued while no leader can say so.
func (r *Runner) PauseExpiry() {
	r.claims.mu.Lock()
	defer r.claims.mu.Unlock()
	r.claims.current = false
}

func (c *fileClaims) mayExpire() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.current
}

// keepsCheckpoints reports whether only their owners remove ended jobs' checkpoints. Releases without an order promised that.
func (c *fileClaims) keepsCheckpoints() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.order == nil || c.order.KeepCheckpoints
}

// of returns the claim on a job's files. A job that another node has stopped gets its time from the first call on.
func (c *fileClaims) of(key JobKey, now time.Time) claim {
	c.mu.Lock()
	defer c.mu.Unlock()
	note := c.notes[key]
	open := c.order != nil && slices.Contains(c.order.Open, key.Job)
	if open && !note.KeepUntil.IsZero() && now.After(note.KeepUntil) { // Files that were needed again may get a new grace.
		note.KeepUntil = time.Time{}
		c.put(key, note)
	}
	if c.order != nil && note.KeepUntil.IsZero() && slices.Contains(c.order.Stopped, key.Job) {
		note.KeepUntil = now.Add(workload.DiskGrace)
		c.put(key, note)
	}
	switch {
	case key.Job == 0:
		return unclaimed
	case c.order == nil && !note.Succeeded, open:
		return claimedOpen
	case now.Before(note.KeepUntil):
		return claimedStopped
	}
	return unclaimed
}

// put needs the lock.
func (c *fileClaims) put(key JobKey, note fileNote) {
	note.Key, note.At = key, time.Now()
	c.notes[key], c.unsaved = note, true
}

func (c *fileClaims) update(key JobKey, change func(*fileNote)) {
	c.mu.Lock()
	defer c.mu.Unlock()
	note := c.notes[key]
	change(&note)
	c.put(key, note)
}

func (c *fileClaims) noteRemoval(key JobKey, why string) {
	c.update(key, func(n *fileNote) { n.Removal = why })
}

// noteRun drops a note about the job's earlier runs, and returns that about this one.
func (c *fileClaims) noteRun(job DiskJob) fileNote {
	c.mu.Lock()
	defer c.mu.Unlock()
	if note, has := c.notes[job.key()]; has && note.Run != job.ID {
		delete(c.notes, job.key())
		c.unsaved = true
	}
	return c.notes[job.key()]
}

// KeepFiles gives the owner of a job that stops at a disk limit time to fetch or thin its files.
func (r *Runner) KeepFiles(job DiskJob, until time.Time) {
	r.claims.update(job.key(), func(n *fileNote) { *n = fileNote{Run: job.ID, KeepUntil: until} })
}

// NoteSuccess lets a job's files expire under a leader that sends no order.
func (r *Runner) NoteSuccess(job DiskJob) {
	r.claims.mu.Lock()
	defer r.claims.mu.Unlock()
	if r.claims.order == nil {
		r.claims.put(job.key(), fileNote{Run: job.ID, Succeeded: true})
	}
}

func (c *fileClaims) load(dir string) {
	var notes []fileNote
	shim.ReadJSON(dir, notesFile, &notes) // A new node has none.
	c.notes = map[JobKey]fileNote{}
	for _, note := range notes {
		c.notes[note.Key] = note
	}
}

// noteTTL is how long a note outlasts its files, so that a leader learns why they are gone.
const noteTTL = 24 * time.Hour

// save drops old notes, and writes and returns the others.
func (c *fileClaims) save(dir string, sizes map[JobKey]int64) map[JobKey]fileNote {
	c.mu.Lock()
	maps.DeleteFunc(c.notes, func(key JobKey, n fileNote) bool { return sizes[key] == 0 && time.Since(n.At) > noteTTL })
	notes, unsaved := maps.Clone(c.notes), c.unsaved
	c.unsaved = false
	c.mu.Unlock()
	if unsaved && dir != "" && shim.WriteJSON(dir, notesFile, slices.Collect(maps.Values(notes)), false) != nil {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.unsaved = true // The disk is full, and the next Prune tries again.
	}
	return notes
}
