package scheduler

import (
	"cmp"
	"context"
	"strings"

	"github.com/sluice-project/sluice/scheduler/api"
	"github.com/sluice-project/sluice/scheduler/identity"
	"github.com/sluice-project/sluice/scheduler/login"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

func (c *core) Login() *login.Provider { return c.login }

// IssueLogin gives a token to somebody who has logged in. It goes through the log, so that
// it is good on every server and can be revoked like others.
func (c *core) IssueLogin(ctx context.Context, who login.Person) (string, workload.Instant, error) {
	s, now := (*Server)(c), Wall()
	// As somebody of no role they could only ask why.
	rights := identity.RightsOf(identity.Caller{Name: who.Name, TokenID: "new", Login: true, Groups: who.Groups}, c.View().Acted())
	if len(rights.Roles) == 0 {
		s.log.Info("a login was refused: no binding names the person", "name", who.Name, "groups", who.Groups)
		return "", 0, workload.Errorf(workload.Denied, "%s may do nothing here: no RoleBinding names them or a group of theirs (%s)", who.Name, cmp.Or(strings.Join(who.Groups, ", "), "they have none")).
			Hint("an admin lets people in by a RoleBinding with role: viewer and subjects: [%s] or [%sNAME]", who.Name, identity.GroupPrefix)
	}
	expires := now.Add(s.login.Life)
	token, rec := identity.NewLogin(who.Name, who.Groups, int64(now), int64(expires))
	if c.View().AtVersion4() {
		return "", 0, api.Unraised(state.Version10, state.Version4)
	}
	text, err := s.token(ctx, state.Command{Actor: who.Name, Via: api.Via(ctx),
		Bearer: &state.BearerIssued{ID: rec.ID, Hash: rec.HashSHA256, Name: who.Name, Created: now, Expires: expires, By: who.Name, Login: true, Groups: rec.Groups}}, token)
	return text, expires, err
}
