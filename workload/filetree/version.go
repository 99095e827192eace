package filetree

// Version names the last writer of an entry: one node rank in one attempt. The zero value stands for an unknown writer.
type Version struct {
	Epoch uint64
	Rank  int32
}

// Given is the version of a job's snapshot, which is equal on all nodes. Every attempt has a higher epoch.
var Given = Version{Epoch: 1}

// Known reports whether the version names a writer.
func (v Version) Known() bool { return v.Epoch != 0 }

// supersedes never holds beside an unknown writer, whose work may be the newest.
func (v Version) supersedes(other Version) bool { return other.Known() && v.Epoch > other.Epoch }

// IsCopyOf reports whether two entries stem from one write. Size and time alone may be equal for two ranks' files.
func (e Entry) IsCopyOf(other Entry) bool {
	return e.Version.Known() && e.Version == other.Version && e.Unchanged(other)
}

// Stamp gives each entry its version from an earlier list, or the writer's if it has changed since. It adds the deleted entries.
func (l List) Stamp(earlier List, writer Version) List {
	left := earlier.ByName()
	for i, e := range l {
		l[i].Version = writer
		if was := left[e.Name]; was != nil && e.Unchanged(*was) {
			l[i].Version = was.Version
		}
		delete(left, e.Name)
	}
	for _, e := range earlier {
		if left[e.Name] == nil || e.Rebuilt {
			continue
		}
		if !e.Deleted {
			e.Deleted, e.Version = true, writer
		}
		l = append(l, e)
	}
	return l
}
