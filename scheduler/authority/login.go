package authority

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/scheduler/identity"
	"github.com/sluice-project/sluice/scheduler/login"
	"github.com/sluice-project/sluice/scheduler/part"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

// Login is the provider at which people log in, nil where there is none.
func (s *Service) Login() *login.Provider { return s.login }

// IssueLogin gives a token to somebody who has logged in. It goes through the log, so that
// it is good on every server and can be revoked like others.
func (s *Service) IssueLogin(ctx context.Context, who login.Person) (string, workload.Instant, error) {
	now, v := part.Wall(), s.group.View()
	for _, b := range v.Bearers { // a yes or no: order does not matter
		if !b.Login && b.Name != who.Name && identity.SameName(b.Name, who.Name) { // the log refuses the same spelling
			return "", 0, workload.Errorf(workload.Denied, "%.128q is somebody who has a token of this cluster", b.Name).
				Hint("an admin revokes that token, or makes the provider send another name: --oidc-name")
		}
	}
	who.Name = knownAs(v, who.Name)
	// As somebody of no role they could only ask why.
	rights := identity.RightsOf(identity.Caller{Name: who.Name, TokenID: "new", Login: true, Groups: who.Groups}, s.group.View().Rules())
	if len(rights.Roles) == 0 {
		s.Logger.Info("a login was refused: no binding names the person", "name", who.Name, "groups", some(who.Groups))
		return "", 0, workload.Errorf(workload.Denied, "%s may do nothing here: no RoleBinding names them or a group of theirs (%s)", who.Name, cmp.Or(some(who.Groups), "they have none")).
			Hint("an admin lets people in by a RoleBinding with role: viewer and subjects: [%s] or [%sNAME]", who.Name, identity.GroupPrefix)
	}
	expires := now.Add(s.login.Life)
	token, rec := identity.NewLogin(who.Name, keptGroups(v, who.Groups), int64(now), int64(expires))
	if s.group.View().AtVersion4() {
		return "", 0, part.Unraised(state.Version10, state.Version4)
	}
	text, err := s.token(ctx, state.Command{Actor: who.Name, Via: part.Via(ctx),
		Bearer: &state.BearerIssued{ID: rec.ID, Hash: rec.HashSHA256, Name: who.Name, Created: now, Expires: expires, By: who.Name, Login: true, Groups: rec.Groups}}, token)
	return text, expires, err
}

// knownAs is the spelling under which a person keeps secrets. Earlier releases left an address as
// the provider wrote it.
func knownAs(v *state.View, name string) string {
	for _, key := range slices.Sorted(maps.Keys(v.Secrets)) {
		if person := v.Secrets[key].Person; identity.SameName(person, name) {
			return person
		}
	}
	return name
}

// manyGroups is how many groups a login keeps whole, so that a later binding counts at once.
const manyGroups = 100

// keptGroups are the groups that go into the log: of many, those that a binding names.
func keptGroups(v *state.View, groups []string) []string {
	if len(groups) <= manyGroups {
		return groups
	}
	named := map[string]bool{}
	for d := range v.Acted().OfKind(config.KindRoleBinding) {
		for _, subject := range d.RoleBinding.Subjects {
			named[subject] = true
		}
	}
	return slices.DeleteFunc(slices.Clone(groups), func(g string) bool { return !named[identity.GroupPrefix+g] })
}
