//go:build linux

package shim

import (
	"testing"

	"github.com/sluice-project/sluice/test/expect"
)

func TestAGuardsWarningsAreNoFailure(t *testing.T) {
	for answer, want := range map[string][2]string{
		"":                                 {"", ""},
		"warning: One.\nwarning: Two.\n":   {"One. Two.", ""},
		"warning: One.\nmount:\nrefused\n": {"One.", "mount:\nrefused"},
	} {
		warning, failure := splitAnswer(answer)
		expect.Equal(t, "the warning and the failure", [2]string{warning, failure}, want)
	}
}
