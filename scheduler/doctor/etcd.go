package doctor

import (
	"strings"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload/display"
)

// checkEtcd checks the etcd members that store the policy. checkPolicyStore reports the
// consequences once too few are left.
func (c Checkup) checkEtcd(serverID string, members []*sluicev1.StoreMember) {
	if len(members) == 0 {
		return
	}
	var down, unhealthy []string
	for _, m := range members {
		switch name := strings.TrimPrefix(strings.TrimPrefix(m.GetEndpoint(), "https://"), "http://"); {
		case m.GetVersion() == "":
			down = append(down, name+": "+m.GetTrouble())
		case m.GetTrouble() != "":
			unhealthy = append(unhealthy, name+": "+m.GetTrouble())
		}
	}
	if len(down) > 0 {
		c.Warn("etcd", "check that they run, and that "+serverID+" reaches them: with fewer than a majority no policy can be changed", "%d of %d cannot be used: %s", len(down), len(members), display.FirstFew(down))
	}
	for _, text := range unhealthy {
		next := "see its log"
		if strings.Contains(text, "NOSPACE") {
			next = "etcdctl compact, defrag and alarm disarm; give it more by --quota-backend-bytes"
		}
		c.Fail("etcd", next, "%s", text)
	}
	if len(down)+len(unhealthy) == 0 {
		c.OK("etcd", "all %d answer, version %s", len(members), members[0].GetVersion())
	}
}
