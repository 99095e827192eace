package doctor

import (
	"cmp"
	"strings"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload"
)

// Lacks describes what a server has yet to copy from the others, such as "data 12 GiB, trends". It is empty for nothing.
func Lacks(s *sluicev1.Member) string {
	var kinds []string
	for _, h := range s.GetHoldings() {
		switch {
		case h.GetLackingBytes() > 0:
			kinds = append(kinds, h.GetKind()+" "+workload.FormatBytes(h.GetLackingBytes()))
		case h.GetLacking() > 0:
			kinds = append(kinds, h.GetKind())
		}
	}
	return strings.Join(kinds, ", ")
}

// checkHoldings reports the files beside a server's log. A copy that goes on is no fault.
func (c Checkup) checkHoldings(s *sluicev1.Member) {
	var held, lost []string
	var trouble string
	for _, h := range s.GetHoldings() {
		if h.GetBytes() > 0 {
			held = append(held, h.GetKind()+" "+workload.FormatBytes(h.GetBytes()))
		}
		if h.GetNowhere() > 0 {
			lost = append(lost, h.GetKind())
		}
		trouble = cmp.Or(trouble, h.GetTrouble())
	}
	switch check, lacks := s.GetId()+" files", Lacks(s); {
	case trouble != "":
		c.Warn(check, "check its disk and its links, and keep the other servers' disks", "cannot copy %s: %s", cmp.Or(lacks, "files"), trouble)
	case lacks != "":
		c.Advise(check, "keep the other servers until sluice cluster members shows that it lacks nothing", "is still copying %s", lacks)
	case len(lost) > 0: // The store's incident and the jobs report this.
		const next = "let a former server join again; or upload the damaged sets of sluice data list, and run the jobs again"
		c.Advise(check, next, "lacks %s that no server has", strings.Join(lost, " and "))
	case len(held) > 0:
		c.OK(check, "lacks nothing; holds %s", strings.Join(held, ", "))
	}
}
