package released

import (
	"slices"
	"testing"
)

func TestWhatIsGoneIsNamed(t *testing.T) {
	was := Surface{"sluice job list": {"--all bool", "--limit int"}, "sluice job show": nil, "sluice old": {"--x bool"}}.text()
	now := Surface{"sluice job list": {"--all bool", "--limit string", "--new bool"}, "sluice job show": nil, "sluice newer": nil}
	if got, want := now.Lacks(was), []string{"sluice job list: --limit int", "sluice old"}; !slices.Equal(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
}
