package config

import (
	"testing"
	_ "time/tzdata"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestABindingIncludesItsUsersAndTheMembersOfItsGroups(t *testing.T) {
	b := RoleBinding{Subjects: []string{"Ann@example.org", workload.GroupPrefix + "ops", "lab"}}
	got := []bool{b.Includes("ann@example.org", nil), b.Includes("kim", []string{"ops"}), b.Includes("kim", []string{"lab"}), b.Includes("ops", nil)}
	expect.Equal(t, "an address, a member, a group named like a user, and the reverse", got, []bool{true, true, false, false})
}
