package state

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/test/expect"
)

func TestATheftReachesWhatTheTokenHasIssuedSince(t *testing.T) {
	c := newUsersCluster(t)
	issue := func(name, by, with string) string {
		c.pass(1)
		c.do(Command{Actor: by, Via: Via{Token: with}, Bearer: &BearerIssued{ID: name, Name: name}})
		return name
	}
	issue("stolen", "ann", c.s.TokensOf("ann")[0].ID)
	issue("early", "stolen", "stolen")
	issue("late", "stolen", "stolen")
	theft := c.at
	issue("of-early", "early", "early")
	issue("of-late", "late", "late")
	c.do(Command{Via: Via{Token: "of-late"}, Token: &TokenIssued{ID: "join", By: "of-late"}})
	for name, tc := range map[string]struct {
		revoked TokensRevoked
		want    string
	}{
		"no theft":         {TokensRevoked{ID: "stolen"}, "stolen"},
		"a join token":     {TokensRevoked{ID: "join"}, "join"},
		"at any time":      {TokensRevoked{ID: "stolen", Stolen: true}, "early join late of-early of-late stolen"},
		"since an instant": {TokensRevoked{ID: "stolen", Stolen: true, Since: theft}, "join late of-late stolen"},
		"just after it":    {TokensRevoked{ID: "stolen", Stolen: true, Since: theft + 1}, "stolen"},
		"by name":          {TokensRevoked{Person: "stolen", Stolen: true, Since: theft}, "join late of-late stolen"},
		"with one to keep": {TokensRevoked{ID: "stolen", Stolen: true, Keep: "late"}, "early of-early stolen"},
	} {
		expect.Equal(t, name, strings.Join(c.s.Revokes(tc.revoked), " "), tc.want)
	}
	c.do(Command{Revoke: &TokensRevoked{ID: "late", Stolen: true}})
	expect.Equal(t, "the join token is left", c.s.Tokens.Has("join"), false)
	expect.Equal(t, "issuers", slices.Sorted(maps.Keys(c.s.Issuers)), []string{"early", "of-early", "stolen"})
}

func TestATokenFromBeforeTheUpgradeMayHaveIssuedAllThatItsNameHasSince(t *testing.T) {
	c := upgraded(t, Version16)
	c.do(Command{Bearer: &BearerIssued{ID: "before", Name: "kim", By: "ann", Created: c.at - 1}})
	c.do(Command{Bearer: &BearerIssued{ID: "stolen", Name: "ann", Created: c.at}})
	c.do(Command{Bearer: &BearerIssued{ID: "since", Name: "kim", By: "ann", Created: c.at}})
	c.do(Command{Token: &TokenIssued{ID: "join", By: "ann", Expires: c.at + oneHour}})
	c.do(Command{Raise: &SchemaRaised{To: Version17, Keep: true}})
	expect.Equal(t, "revoked", c.s.Revokes(TokensRevoked{ID: "stolen", Stolen: true}), []string{"join", "since", "stolen"})
	expect.Equal(t, "revoked with an unknown token", c.s.Revokes(TokensRevoked{ID: "unknown", Stolen: true}), nil)
}
