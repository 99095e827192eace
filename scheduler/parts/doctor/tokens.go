package doctor

import (
	"slices"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/workload/display"
)

// checkTokens warns if several admin tokens never expire, because a lost one cannot be told from
// one in use.
func (c Checkup) checkTokens(all []*sluicev1.Token) {
	c.checkExpiringTokens(all, time.Now())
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

// checkExpiringTokens warns of the people and programs whose last token will soon expire. A login has no roles,
// and a browser can sign in again.
func (c Checkup) checkExpiringTokens(all []*sluicev1.Token, now time.Time) {
	usable := func(t *sluicev1.Token) bool {
		return t.GetKind() == "person" && t.GetState() == "good" && len(t.GetRoles()) > 0 && t.GetSignIn() == ""
	}
	expires := func(t *sluicev1.Token) bool { return identity.ExpiresSoon(t.GetCreatedMs(), t.GetExpiresMs(), now) }
	renewed := map[string]bool{}
	for _, t := range all {
		renewed[t.GetName()] = renewed[t.GetName()] || (usable(t) && !expires(t))
	}
	var expiring []string
	for _, t := range all {
		if usable(t) && expires(t) && !renewed[t.GetName()] {
			expiring = append(expiring, t.GetName()+" on "+time.UnixMilli(t.GetExpiresMs()).UTC().Format(time.DateOnly))
		}
	}
	if len(expiring) > 0 {
		const next = "issue a new one with sluice token person NAME, or end it now with sluice token revoke NAME"
		c.Warn("token expiry", next, "tokens expire soon: %s", display.FirstFew(expiring))
	}
}
