package mining

import (
	"slices"
	"testing"

	"github.com/sluice-project/sluice/workload"
)

func TestATakeoverFillsAMachineWithoutPools(t *testing.T) {
	got := Takeover{Logins: []workload.Login{{Wallet: "farm"}}}.Replaces(nil)
	if want := []Replacement{{Kind: FillsBlank, With: "farm"}}; !slices.Equal(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
	if got := (Takeover{}).Replaces([]workload.PoolSlot{{Pool: "pool:3333", User: "old"}}); got != nil {
		t.Errorf("without an ordered pool: got %+v, want no loss", got)
	}
}

func TestReplacementsOnCustomersMachinesComeFirst(t *testing.T) {
	r := Replacements{}
	blank := Replacement{Kind: FillsBlank, With: "farm"}
	r.Add("", blank, Replacement{Kind: ReplacesAccount, Account: "old", With: "farm"})
	r.Add("", blank)
	r.Add("acme", blank)
	want := []string{
		`Sluice will write the account "farm" into 1 machine of the customer acme without pools`,
		`Sluice will replace the account "old" with "farm" on 1 machine`,
		`Sluice will write the account "farm" into 2 machines without pools`,
	}
	if got := r.Lines(); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestUnderSignedPayoutsOnlyTheSignedSpellingNamesAnAccount(t *testing.T) {
	for user, want := range map[string][2]bool{"Farm": {true, true}, "Farm.rig1": {true, true}, "farm.rig1": {true, false}, "Farmer": {false, false}} {
		if got := [2]bool{NamesAccount(user, "Farm", false), NamesAccount(user, "Farm", true)}; got != want {
			t.Errorf("%s: got %v unsigned and signed, want %v", user, got, want)
		}
	}
}
