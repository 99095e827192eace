package state

import (
	"cmp"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/workload"
)

// Data is the record of the store, whose pieces lie outside the log. Its maps and lists are replaced, never edited.
// scheduler/parts/datastore/DESIGN.md has the reasons.
type Data struct {
	// Prefix begins the name of all that this cluster writes. A restored cluster draws a new one, unless StoreResumed keeps it.
	Prefix string `json:"prefix,omitempty"`
	// Borrowed says that the original of this restored cluster may still use Prefix. It then serves only on the servers'
	// own disks, and a move to a bucket draws a new one.
	Borrowed bool `json:"borrowed,omitempty"`
	// OwnsEarlier is an admin's statement that no other cluster uses the Earlier prefixes, so sweeps clean them in a bucket too.
	OwnsEarlier bool `json:"owns_earlier,omitempty"`
	// Earlier holds the prefixes from before a restore, each with the last log index that this state knows of it.
	Earlier map[string]uint64 `json:"earlier,omitempty"`
	// Bucket is the address for new uploads. Without one they go to the servers.
	Bucket string `json:"bucket,omitempty"`
	StoreHealth
	// Damaged lists the trees in which a node has found a bad piece.
	Damaged []TreeID `json:"damaged,omitempty"`

	Sets    map[string]DataSet `json:"sets,omitempty"`    // The key is SetKey.
	Uploads map[string]Upload  `json:"uploads,omitempty"` // The key is the directory, so each has one at a time.
	// Deleted holds the versions that can be undeleted, and Undeleted the log index of the last undeletion.
	Deleted   []DeletedVersion `json:"deleted,omitempty" since:"16"`
	Undeleted uint64           `json:"undeleted,omitempty" since:"16"`

	// Wanted holds the inputs of queued jobs, and Cached the nodes that have an input, ascending.
	Wanted map[workload.InputKey]Wanted                 `json:"wanted,omitempty"`
	Cached map[workload.InputKey][]workload.NodeID      `json:"cached,omitempty"`
	Faults map[workload.NodeID][]workload.TransferFault `json:"faults,omitempty"`
}

// StoreHealth is the result of the leader's last checks.
type StoreHealth struct {
	Fault string `json:"fault,omitempty"`
	// DeleteFault is why the bucket deletes nothing. Unlike Fault, it makes no job wait.
	DeleteFault string `json:"delete_fault,omitempty" since:"15"`
	// Missing lists the trees that lack a piece.
	Missing []TreeID `json:"missing,omitempty"`
}

// TreeID names an upload, and the trees that it has made.
type TreeID struct {
	Dir    string `json:"dir"`
	Upload uint64 `json:"upload"`
}

// IDOf returns the id of a tree.
func IDOf(t workload.Tree) TreeID { return TreeID{t.Dir, t.Upload} }

// Subject returns the tenant of a tree, and words such as "set images" or "job 7".
func (id TreeID) Subject() (workload.TenantName, string) {
	return workload.TenantName(path.Base(path.Dir(id.Dir))), strings.Replace(path.Base(id.Dir), "-", " ", 1)
}

// Name returns words such as "red's set images".
func (id TreeID) Name() string {
	tenant, subject := id.Subject()
	return string(tenant) + "'s " + subject
}

// InUse reports whether the cluster has ever needed its store.
func (d *Data) InUse() bool { return d.Prefix != "" || len(d.Earlier) > 0 }

// Broken reports whether a tree is known to be unreadable.
func (d *Data) Broken(t workload.Tree) bool {
	return slices.Contains(d.Missing, IDOf(t)) || slices.Contains(d.Damaged, IDOf(t))
}

// DataChanged is one change of the store's record. It has exactly one field.
type DataChanged struct {
	Placed  *StorePlaced    `json:"placed,omitempty"`
	Checked *StoreHealth    `json:"checked,omitempty"`
	Open    *SetName        `json:"open,omitempty"`
	Finish  *UploadFinished `json:"finish,omitempty"`
	Delete  *SetDeleted     `json:"delete,omitempty"`
	Cache   *CacheReported  `json:"cache,omitempty"`
	// Resumed is among the first entries after a restore or rescue.
	Resumed *StoreResumed `json:"resumed,omitempty" since:"16"`
	// Want replaces entries of Data.Wanted. An entry without nodes goes.
	Want []Wanted `json:"want,omitempty"`
	// Copy opens the uploads that are due for these jobs.
	Copy []workload.JobID `json:"copy,omitempty"`
	// Renew follows the deletion of some of a job's files.
	Renew *FilesDeleted `json:"renew,omitempty" since:"16"`
	// Discard drops a job's copies.
	Discard workload.JobID `json:"discard,omitempty"`
	// Expire drops what nothing needs any more.
	Expire bool `json:"expire,omitempty"`
	// Evict drops spare versions. Only servers of version 15 propose it, when their disk is full.
	Evict    []TreeID       `json:"evict,omitempty" since:"15"`
	Undelete *SetUndeleted  `json:"undelete,omitempty" since:"16"`
	Verified *TreesVerified `json:"verified,omitempty" since:"16"`
	// TakeOver sets Data.OwnsEarlier.
	TakeOver bool `json:"take_over,omitempty" since:"17"`
	// Rewrite opens an upload in which a server rewrites a stopped job's copies, and Rewritten ends it.
	Rewrite   workload.JobID   `json:"rewrite,omitempty" since:"17"`
	Rewritten *CopiesRewritten `json:"rewritten,omitempty" since:"17"`
}

// StorePlaced says where new uploads go. Its random Prefix counts only if the state has none.
type StorePlaced struct {
	Prefix string `json:"prefix"`
	Bucket string `json:"bucket,omitempty"`
}

func (s *State) applyData(c DataChanged, actor workload.UserID) Result {
	var err *workload.Error
	switch {
	case c.Placed != nil:
		s.placeStore(*c.Placed)
	case c.Resumed != nil:
		s.resumeStore(*c.Resumed)
	case c.Checked != nil:
		s.Data.StoreHealth = *c.Checked
	case c.Open != nil:
		err = s.openSetUpload(*c.Open, actor)
	case c.Finish != nil:
		err = s.finishUpload(*c.Finish)
	case c.Delete != nil:
		err = s.deleteSet(*c.Delete)
	case c.Cache != nil:
		s.recordCache(*c.Cache)
	case c.Want != nil:
		s.wantInputs(c.Want)
	case c.Copy != nil:
		s.openCopies(c.Copy)
	case c.Renew != nil:
		s.renewCopy(*c.Renew)
	case c.Discard != 0:
		s.discardCopies(c.Discard)
	case c.Expire:
		s.expireData()
	case c.Evict != nil:
		s.evictVersions(c.Evict)
	case c.Undelete != nil:
		err = s.undeleteSet(*c.Undelete)
	case c.Verified != nil:
		s.Data.recordVerified(*c.Verified)
	case c.TakeOver:
		err = s.Data.takeOver()
	case c.Rewrite != 0:
		err = s.openRewrite(c.Rewrite)
	case c.Rewritten != nil:
		err = s.finishRewrite(*c.Rewritten)
	}
	if err != nil {
		return refuse(err)
	}
	return Result{}
}

func (s *State) placeStore(c StorePlaced) {
	if c.Bucket != s.Data.Bucket {
		s.closeUploads(func(Upload) bool { return true })
	}
	if s.Data.Borrowed && c.Bucket != "" {
		s.Data.revive(s.Index)
	}
	s.Data.Prefix, s.Data.Bucket = cmp.Or(s.Data.Prefix, c.Prefix), c.Bucket
}

// revive keeps a restored cluster from writing or deleting below the prefix of the original, which may still run.
func (d *Data) revive(index uint64) {
	if d.Prefix != "" {
		d.Earlier = withEntry(d.Earlier, d.Prefix, index)
	}
	d.Prefix, d.Borrowed, d.Uploads = "", false, nil
	d.OwnsEarlier = false
}

// withEntry returns a copy of a map with one entry set.
func withEntry[K comparable, V any](m map[K]V, key K, value V) map[K]V {
	out := make(map[K]V, len(m)+1)
	maps.Copy(out, m)
	out[key] = value
	return out
}

// withoutEntries returns a copy of a map without some entries. It is nil if empty, as after a snapshot.
func withoutEntries[K comparable, V any](m map[K]V, drop func(K, V) bool) map[K]V {
	m = maps.Clone(m)
	if maps.DeleteFunc(m, drop); len(m) == 0 {
		return nil
	}
	return m
}
