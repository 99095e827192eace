package workload

import (
	"cmp"
	"maps"
	"slices"
)

// ShareOut divides a total among tenants. Each gets an equal part, and what one does not want goes to the
// others. A tenant that wants any gets at least 1, even if that passes the total.
func ShareOut(total int, wants map[TenantName]int) map[TenantName]int {
	tenants := slices.SortedFunc(maps.Keys(wants), func(a, b TenantName) int { return cmp.Or(cmp.Compare(wants[a], wants[b]), cmp.Compare(a, b)) })
	shares := map[TenantName]int{}
	for i, tenant := range tenants {
		shares[tenant] = min(wants[tenant], max(total/(len(tenants)-i), 1))
		total -= shares[tenant]
	}
	return shares
}

// DiskLimit bounds what a tenant's jobs hold together on the disk of a node's data directory.
// With the zero value, a node ends no job for its files.
type DiskLimit struct {
	// Bytes is the tenant's limit. If it is 0, Part is the limit, as a share of the whole disk.
	Bytes int64 `json:"bytes,omitempty"`
	Part  PPM   `json:"part,omitempty"`
	// KeepReserve lets the node end a job of the tenant that holds most, when the disk is nearly full.
	KeepReserve bool `json:"keep_reserve,omitempty"`
}

// On returns the limit in bytes on a disk of the given size, or 0 if there is none.
func (l DiskLimit) On(size int64) int64 {
	if l.Bytes > 0 {
		return l.Bytes
	}
	return l.Part.Of(size, Down)
}

// CauseDisk is the cause that a node reports for a job that has passed its DiskLimit.
const CauseDisk = "disk"
