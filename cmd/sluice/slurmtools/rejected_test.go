package slurmtools

import (
	"errors"
	"testing"

	"github.com/sluice-project/sluice/workload"
)

func TestRejectedInSlurmsWords(t *testing.T) {
	for text, want := range map[string]string{
		"wrap:8:5: gang.perNode: the job needs 9 nodes\n    7 | \"gpus\": 9,\n": "H: Requested node configuration is not available: the job needs 9 nodes",
		"wrap:4:7: after[0].job: there is no job 99999\n":                       "H: Job dependency problem: there is no job 99999",
		"wrap:4:7: run.env: is too large\n    3 | {":                            "wrap:4:7: run.env: is too large\n    3 | {",
		"tenant x: is out of money":                                             "tenant x: is out of money",
		"wrap: no":                                                              "wrap: no",
		"wrap:":                                                                 "wrap:",
	} {
		err := rejected("H", "wrap", workload.Errorf(workload.Invalid, "%s", text).Hint("next"))
		if err.Error() != want || workload.NextOf(err) != "next" {
			t.Errorf("%q: %q, want %q", text, err, want)
		}
	}
	typed := &workload.Error{Kind: workload.Invalid, Text: "any wording", Faults: []workload.Fault{{Line: 4, Path: "after[0].job", Text: "x"}}}
	if got, want := rejected("H", "wrap", typed).Error(), "H: Job dependency problem: x"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	if plain := errors.New("wrap:1:1: gang: x"); rejected("H", "wrap", plain) != plain {
		t.Error("an error of another kind is changed")
	}
}
