package incident

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/report/nextstep"
)

// slowCopy is the time after which an unfinished copy of a job's files is a fault.
const slowCopy = time.Hour

// findStoreFaults lists what keeps data sets from nodes, or jobs' files from the store.
func (l *list) findStoreFaults() {
	d := &l.View.Data
	add := func(name, next, format string, args ...any) {
		l.add(Incident{Key: key(DataStore, name), Kind: DataStore, What: "store", Cost: Unpriced, Text: fmt.Sprintf(format, args...), Next: next,
			Step: nextstep.Shell("sluice data list")})
	}
	if broken := slices.Concat(d.Missing, d.Damaged); len(broken) > 0 {
		add("damaged",
			"upload the damaged versions again, or delete them; after a change of --store, copy the old bucket's objects or go back to it",
			"The store has lost pieces of %s%s", subjectOf(broken[0]), andOthers(len(broken)))
	}
	if d.DeleteFault != "" {
		add("deletion", "let the bucket's key delete; uploads and jobs go on", "The store frees no room: %s", d.DeleteFault)
	}
	if d.Fault != "" { // It explains the nodes' faults too.
		add("failing", "repair the store; running jobs go on", "The store takes no files: %s", d.Fault)
		return
	}
	nodes := slices.DeleteFunc(slices.Sorted(maps.Keys(d.Faults)), l.View.OutOfReach)
	if len(nodes) > 0 {
		f := d.Faults[nodes[0]][0]
		add("transfers", "remove the cause; the nodes try again", "Transfers fail on node %s%s, as for %s: %s",
			nodes[0], andOthers(len(nodes)), subjectOf(state.TreeID{Dir: f.Dir}), f.Text)
		return
	}
	for _, dir := range slices.Sorted(maps.Keys(d.Uploads)) {
		if u := d.Uploads[dir]; u.Job != 0 && l.View.Wall > u.Opened.Add(slowCopy) {
			add("slow", "check the job's nodes and their link to the store", "The copy of %s has taken over an hour", subjectOf(u.TreeID))
			return
		}
	}
}

func subjectOf(id state.TreeID) string {
	tenant, what := id.Subject()
	return fmt.Sprintf("%s of tenant %s", what, tenant)
}

func andOthers(all int) string {
	if all == 1 {
		return ""
	}
	return fmt.Sprintf(" and %d more", all-1)
}
