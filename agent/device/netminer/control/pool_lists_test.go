package control

import (
	"fmt"
	"testing"

	"github.com/sluice-project/sluice/test/expect"
)

func TestOldPoolsCountOnlyBesideAnOrderOfPools(t *testing.T) {
	t.Parallel()
	ours := PoolSetting{URL: "stratum+tcp://a.example:3333", User: "us.1"}
	for name, c := range map[string]struct {
		have, want []PoolSetting
		other      bool
	}{
		"the ordered pool":   {[]PoolSetting{ours}, []PoolSetting{ours}, false},
		"another address":    {[]PoolSetting{ours, {URL: "stratum+tcp://b.example:3333", User: ours.User}}, []PoolSetting{ours}, true},
		"another user":       {[]PoolSetting{ours, {URL: ours.URL, User: "them.1"}}, []PoolSetting{ours}, true},
		"no pool is ordered": {[]PoolSetting{ours}, nil, false},
	} {
		got := []bool{listsOtherPools(c.have, c.want), keepsOldPools(Settings{Pools: c.have}, Settings{Pools: c.want})}
		expect.Equal(t, name, got, []bool{c.other, c.other})
	}
}

func TestAUserOfTheAccountIsSpelledAsTheOrderWritesIt(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		ordered, found string
		signed         bool
		want           string
	}{
		{"Farm.n1", "farm/rig7", false, "Farm.rig7"},
		{"Farm.n1", "farm", false, "Farm"},
		{"Farm", "farm/rig7", false, "Farm/rig7"},
		{"Farm.n1", "other.rig7", false, "other.rig7"},
		{"Farm.n1", "farm/rig7", true, "farm/rig7"},
	} {
		s := Session{Account: "Farm", Pools: []PoolSetting{{User: c.ordered}}, Yields: !c.signed}
		expect.Equal(t, fmt.Sprintf("%+v", c), s.respelled(c.found), c.want)
	}
}
