package config

import (
	"testing"
	_ "time/tzdata"

	"github.com/sluice-project/sluice/test/expect"
)

func TestALastResortMayLeadOnlyWhereOneExistsAndUntilThatIsTakenBack(t *testing.T) {
	pool := func(lastResort bool) *Set {
		return NewSet(Document{Kind: KindPool, Name: "p", Pool: &Pool{LastResort: lastResort}})
	}
	plain, written := pool(false), pool(true)
	expect.Equal(t, "a policy without one stays the same", plain.WithLeadingLastResort(true) == plain, true)
	leading := written.WithLeadingLastResort(true)
	var got []bool
	for _, set := range []*Set{written, leading, leading.With(Edit{Delete: &Key{KindCoin, "none"}}), leading.WithLeadingLastResort(false)} {
		got = append(got, set.LastResortMayLead())
	}
	expect.Equal(t, "as written, leading, after an edit, and taken back", got, []bool{false, true, true, false})
}
