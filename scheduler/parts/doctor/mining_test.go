package doctor

import (
	"strings"
	"testing"

	"github.com/sluice-project/sluice/proto/sluicev1"
)

// Doctor names devices, cause and next step from the second failure in a row on, and one
// cause once.
func TestDoctorWarnsOfMiningThatFails(t *testing.T) {
	failure := func(code string, row int32, said string) *sluicev1.MiningFailure {
		return &sluicev1.MiningFailure{Code: code, InARow: row, Miner: "toy", ExitCode: 2, Said: said, Next: "look"}
	}
	c := Checkup{&sluicev1.Checkup{}}
	c.checkMining([]*sluicev1.Gpu{
		{Id: "a/0", Failure: failure("EXIT", 1, "once")},
		{Id: "a/1", Failure: failure("CRASH_LOOP", 2, "unknown flag")},
		{Id: "a/2", Failure: failure("CRASH_LOOP", 7, "unknown flag")},
		{Id: "a/3", Failure: failure("LOGIN_REFUSED", 1, "enc json load err")},
		{Id: "a/4"},
	})
	var got []string
	for _, f := range c.Findings {
		got = append(got, f.Verdict+" "+f.Check+" "+f.Text+"; "+f.Next)
	}
	want := "warn devices a/1, a/2: CRASH_LOOP, miner toy, exit code 2, unknown flag; look\nwarn devices a/3: LOGIN_REFUSED, miner toy, exit code 2, enc json load err; look"
	if strings.Join(got, "\n") != want {
		t.Errorf("got\n%s\nwant\n%s", strings.Join(got, "\n"), want)
	}
}
