package audit

import (
	"maps"
	"slices"

	"github.com/sluice-project/sluice/scheduler/model/state"
)

// describeData describes what people do in the store, and evictions. It returns nil for the other work of servers and nodes.
func describeData(s *state.State, c state.DataChanged) func(state.Result) []Entry {
	sets := s.Data.Sets
	switch {
	case c.Evict != nil:
		return func(state.Result) []Entry { return describeEvictions(sets, s.Data.Sets) }
	case c.Delete != nil && c.Delete.Version != "":
		return fixedEntries(deletedVersion(c.Delete.SetName, c.Delete.Version, ""))
	case c.Delete != nil && !c.Delete.Unfinished:
		return fixedEntries(ofTenant(c.Delete.Tenant, newEntry("deleted", "data", c.Delete.Name, "")))
	case c.Undelete != nil:
		return func(state.Result) []Entry {
			return describeUndeletion(sets[c.Undelete.SetKey()], s.Data.Sets[c.Undelete.SetKey()])
		}
	case c.TakeOver:
		return fixedEntries(newEntry("took over the earlier prefixes of", "data", "store", ""))
	case c.Discard != 0:
		return fixedEntries(ofTenant(s.Jobs.At(c.Discard).Spec.Tenant, newEntry("deleted the copies of", "job", c.Discard.String(), "")))
	case c.Finish != nil && c.Finish.Node == "" && c.Finish.Tree.Manifest != "":
		u := s.Data.Uploads[c.Finish.Tree.Dir]
		before, _ := s.Data.Sets[state.SetName{Tenant: u.Tenant, Name: u.Set}.SetKey()].Find("")
		version := Field{"version", before.Tree.Version(), c.Finish.Tree.Version()}
		uploaded := ofTenant(u.Tenant, newEntry("uploaded", "data", u.Set, "", version))
		return func(state.Result) []Entry { return append(uploaded, describeEvictions(sets, s.Data.Sets)...) }
	}
	return nil
}

func deletedVersion(set state.SetName, version, why string) []Entry {
	return ofTenant(set.Tenant, newEntry("deleted a version of", "data", set.Name, why, Field{"version", version, ""}))
}

func describeEvictions(before, after map[string]state.DataSet) (entries []Entry) {
	for _, key := range slices.Sorted(maps.Keys(before)) {
		for _, v := range before[key].Versions {
			if _, kept := after[key].Find(v.Tree.Version()); !kept {
				entries = append(entries, deletedVersion(before[key].SetName, v.Tree.Version(), "its place was needed")...)
			}
		}
	}
	return entries
}

func describeUndeletion(before, after state.DataSet) (entries []Entry) {
	for _, v := range after.Versions {
		if _, had := before.Find(v.Tree.Version()); !had {
			entry := newEntry("undeleted a version of", "data", after.Name, "", Field{"version", "", v.Tree.Version()})
			entries = append(entries, ofTenant(after.Tenant, entry)...)
		}
	}
	return entries
}
