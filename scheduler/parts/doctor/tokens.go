package doctor

import (
	"slices"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload/display"
)

// checkTokens warns if several admin tokens never expire, because a lost one cannot be told from
// one in use.
func (c Checkup) checkTokens(all []*sluicev1.Token) {
	var endless []string
	for _, t := range all {
		if t.GetKind() == "person" && t.GetExpiresMs() == 0 && t.GetState() == "good" && slices.Contains(t.GetRoles(), "admin") {
			endless = append(endless, t.GetName())
		}
	}
	// One admin token without expiry is allowed, so that access remains when all others have expired.
	if len(endless) > 1 {
		c.Advise("tokens", "sluice token person NAME --role admin --life 2160h, then sluice token revoke the old one", "%d admin tokens never expire: %s", len(endless), display.FirstFew(endless))
		return
	}
	c.OK("tokens", "%d; at most one admin token has no expiry", len(all))
}
