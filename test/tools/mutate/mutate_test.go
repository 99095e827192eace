package main

import (
	"slices"
	"testing"
)

const sample = "./test/tools/mutate/testdata/fee"

func sampleMutations(t *testing.T) []*mutation {
	t.Helper()
	t.Chdir("../../..")
	all, err := listMutations([]string{sample})
	if err != nil {
		t.Fatal(err)
	}
	return all
}

func TestTrialsFindTheRulesWithoutATest(t *testing.T) {
	all := sampleMutations(t)
	suites, err := listSuites([]string{sample})
	if err != nil {
		t.Fatal(err)
	}
	trials, err := tryAll(t.Context(), all, suites)
	if err != nil {
		t.Fatal(err)
	}
	var survived, unreached []string
	for _, trial := range trials {
		if !trial.reached {
			unreached = append(unreached, trial.String())
		} else if !trial.caught {
			survived = append(survived, trial.String())
		}
	}
	if want := []string{"amount > 100 => amount >= 100", "late => false"}; !slices.Equal(survived, want) {
		t.Errorf("got the survivors %q, want %q", survived, want)
	}
	if want := []string{"fee++ => nothing"}; !slices.Equal(unreached, want) {
		t.Errorf("got the unreached %q, want %q", unreached, want)
	}
}

func TestASeedRepeatsADrawAndANameAMutant(t *testing.T) {
	all := sampleMutations(t)
	first := draw(all, 3, 7)
	if again := draw(all, 3, 7); len(first) != 3 || !slices.Equal(first, again) {
		t.Errorf("got %v and %v, want the same three", first, again)
	}
	if got, err := findNamed([]string{first[0].name()}); err != nil || got[0].String() != first[0].String() {
		t.Errorf("got %v, %v, want %v", got, err, first[0])
	}
}
