package incident

import (
	"fmt"

	"github.com/sluice-project/sluice/scheduler/report/nextstep"
	"github.com/sluice-project/sluice/workload"
)

// findFullShares lists the nodes that take no job of a tenant, for lack of room.
func (l *list) findFullShares() {
	for id, n := range l.View.Nodes.Refs() { // The list is sorted later.
		for _, share := range n.Shares {
			if !share.Full {
				continue
			}
			l.add(Incident{Key: key(NoDiskRoom, string(id), string(share.Tenant)), Kind: NoDiskRoom, Code: string(workload.CodeNoDiskRoom),
				Place: Place{Site: n.Site, Hall: n.Hall, Rack: n.Rack}, Node: id, What: string(id), Cost: Unpriced,
				Text: fmt.Sprintf("Node %s takes no job of tenant %s: %s", id, share.Tenant, share.Describe(id)),
				Next: "have the owners delete files, or raise the tenant's limits.disk",
				Step: nextstep.Shell("sluice job files usage --node " + string(id))})
		}
	}
}

// findDiskPressure lists the nodes that are short of disk, whoever has filled it.
func (l *list) findDiskPressure() {
	for id, n := range l.View.Nodes.Refs() { // The list is sorted later.
		d := n.Shortage
		if !d.Pressure || l.View.OutOfReach(id) {
			continue
		}
		size := workload.FormatBytes
		l.add(Incident{Key: key(DiskPressure, string(id)), Kind: DiskPressure, Code: string(workload.CodeNoDiskRoom),
			Place: Place{Site: n.Site, Hall: n.Hall, Rack: n.Rack}, Node: id, What: string(id), Cost: Unpriced,
			Text: fmt.Sprintf("Node %s is short of disk, with %s free: it removes the files of ended jobs below %s, and may stop jobs below %s",
				id, size(d.Free), size(d.Reserve()), size(d.JobFloor())),
			Next: fmt.Sprintf("delete jobs' files, data sets or other files on that disk until %s are free", size(d.FetchFloor())),
			Step: nextstep.Shell("sluice job files usage --node " + string(id))})
	}
}
