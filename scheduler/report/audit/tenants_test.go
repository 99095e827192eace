package audit

import (
	"fmt"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestWhatAMemberSeesOfAnEntry(t *testing.T) {
	member := state.User{Name: "ann", Created: now}
	for name, tc := range map[string]struct {
		actor, kind string
		at          workload.Instant
		readsJob    bool
		want        string
	}{
		"her own":                   {"ann", "job", now, false, "address reason 1"},
		"a former user of her name": {"ann", "job", now - 1, false, "  0"},
		"a job that she may read":   {"bob", "job", now, true, " reason 1"},
		"another job":               {"bob", "job", now, false, "  0"},
		"no job":                    {"bob", "secret", now, false, "  1"},
	} {
		got := Entry{Actor: tc.actor, Kind: tc.kind, At: tc.at, From: "address", Why: "reason", Fields: []Field{{Name: "gpus"}}}.ForMember(member, tc.readsJob)
		expect.Equal(t, name+": address, reason and fields", fmt.Sprint(got.From, " ", got.Why, " ", len(got.Fields)), tc.want)
	}
}
