package state

import (
	"testing"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestWhichDatesOfARequestPass(t *testing.T) {
	const now = epochOfTests
	for name, tc := range map[string]struct {
		wall, floor workload.Instant
		id          string
		want        bool
	}{
		"a day old":        {now, 0, NewRequestID(now-24*oneHour, "x"), true},
		"an hour ahead":    {now, 0, NewRequestID(now+oneHour, "x"), true},
		"forgotten early":  {now, now, NewRequestID(now, "x"), false},
		"before any clock": {0, 0, NewRequestID(now, "x"), true},
		"a short number":   {now, 0, "12345678-x", true},
		"only digits":      {now, 0, "0000000000001", true},
	} {
		s := State{Wall: tc.wall, RequestFloor: tc.floor}
		expect.Equal(t, name, s.checkDate(tc.id) == nil, tc.want)
	}
}

func TestAResultIsRememberedFor25Hours(t *testing.T) {
	c := newCluster(t)
	c.do(Command{Request: "r", Noted: &DeedNoted{}})
	c.tick(25 * oneHour)
	expect.Equal(t, "a repeat", c.try(Command{Request: "r", Content: "digest", Noted: &DeedNoted{}}).Repeat, true)
}

func TestRequestsOfTheLastTenMinutesAreSparedFromVersion12(t *testing.T) {
	s := State{Schema: Version12, Wall: epochOfTests}
	expect.Equal(t, "recent", s.datedLately(NewRequestID(s.Wall-10*oneMinute+1, "x")), true)
	expect.Equal(t, "older", s.datedLately(NewRequestID(s.Wall-10*oneMinute, "x")), false)
	s.Schema = Version11
	expect.Equal(t, "before version 12", s.datedLately(NewRequestID(s.Wall, "x")), false)
}
