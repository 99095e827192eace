package state

import (
	"cmp"
	"maps"
	"slices"

	"github.com/sluice-project/sluice/workload"
)

// StoreResumed lets a revived cluster go on below a prefix that it had before, so that uploads reuse its pieces and sweeps
// clean it. No upload's number repeats there, because the log's index has leapt.
type StoreResumed struct {
	Prefix string `json:"prefix,omitempty"`
	// Borrowed says that the original cluster may still run. See Data.Borrowed.
	Borrowed bool `json:"borrowed,omitempty"`
	// Earlier adds prefixes that the backup may not know. Prefix does not count among them.
	Earlier map[string]uint64 `json:"earlier,omitempty"`
	// Sets replaces the sets that have versions from after the backup.
	Sets []DataSet `json:"sets,omitempty"`
}

// ResumedStore returns the command that keeps this state's prefix after Revive. A cluster that replaces the original takes
// it over. Any other may be a drill, and keeps the prefix only on its own disks.
func (s *State) ResumedStore(replacesOriginal bool) StoreResumed {
	c := StoreResumed{Prefix: s.Data.Prefix, Borrowed: s.Data.Borrowed, Earlier: s.Data.Earlier}
	if c.Prefix == "" {
		return c
	}
	c.Earlier = withEntry(c.Earlier, c.Prefix, s.Index)
	switch {
	case replacesOriginal:
	case s.Data.Bucket == "":
		c.Borrowed = true
	default:
		c.Prefix = ""
	}
	return c
}

func (s *State) resumeStore(c StoreResumed) {
	d := &s.Data
	if d.Prefix != "" { // Only a cluster that has just been revived has none.
		return
	}
	if c.Borrowed { // The backup may name a bucket that the former log had left. Its next StorePlaced then draws a prefix.
		d.Bucket = ""
	}
	for prefix, last := range c.Earlier { // Each stands alone, so order does not matter.
		d.Earlier = withEntry(d.Earlier, prefix, max(last, d.Earlier[prefix]))
	}
	d.Prefix, d.Borrowed = c.Prefix, c.Borrowed
	d.Earlier = withoutEntries(d.Earlier, func(prefix string, _ uint64) bool { return prefix == c.Prefix })
	for _, set := range c.Sets {
		if len(set.Versions) > 0 {
			d.Sets = withEntry(d.Sets, set.SetKey(), set)
		}
		for _, version := range set.Versions { // It may have been deleted before the backup, and undeleted since.
			d.forgetVersion(set.SetName, version.Tree.Version())
		}
	}
}

// NewerSet holds the versions of a set that a later state has and a backup lacks.
type NewerSet struct {
	DataSet
	// Inherited says that the tenant was removed after the backup, and that this set belongs to a later one of that name.
	Inherited bool
}

// NewerSets compares the state of a backup with a later one, and lists the sets by their keys.
func (s *State) NewerSets(later *State) (newer []NewerSet) {
	if later.Index <= s.Index { // A server that lagged knows only versions that were deleted before the backup.
		return nil
	}
	for _, key := range slices.Sorted(maps.Keys(later.Data.Sets)) {
		set := later.Data.Sets[key]
		set.Versions = slices.DeleteFunc(slices.Clone(set.Versions), s.Data.Sets[key].hasTreeOf)
		if len(set.Versions) > 0 {
			newer = append(newer, NewerSet{set, later.Removed[set.Tenant].Wall > s.Removed[set.Tenant].Wall})
		}
	}
	return newer
}

func (set DataSet) hasTreeOf(version SetVersion) bool {
	return slices.ContainsFunc(set.Versions, func(v SetVersion) bool { return v.Tree == version.Tree })
}

// Merged returns a later record of a set together with the versions that only this one has. The later record's tree
// wins where both have a content, as its upload may have been a repair.
func (set DataSet) Merged(later DataSet) DataSet {
	versions := slices.DeleteFunc(set.increments(), func(v SetVersion) bool {
		_, replaced := later.Find(v.Tree.Version())
		return replaced
	})
	versions = append(versions, later.increments()...)
	slices.SortStableFunc(versions, func(a, b SetVersion) int { return cmp.Compare(a.At, b.At) })
	for i := 1; i < len(versions); i++ {
		versions[i].Sent += versions[i-1].Sent
	}
	later.Versions = versions
	return later
}

// increments returns the versions, each with only the bytes in Sent that it adds to the one before.
func (set DataSet) increments() []SetVersion {
	versions := slices.Clone(set.Versions)
	for i, v := range set.Versions {
		versions[i].Sent = v.Tree.Bytes
		if i > 0 {
			versions[i].Sent = min(v.Tree.Bytes, v.Sent-set.Versions[i-1].Sent)
		}
	}
	return versions
}

func (d *Data) takeOver() *workload.Error {
	if d.Bucket == "" || len(d.Earlier) == 0 {
		return workload.Errorf(workload.Conflict, "there is nothing to take over: the data store has no bucket with a prefix from before a restore")
	}
	d.OwnsEarlier = true
	return nil
}
