package environ

import (
	"slices"
	"testing"
)

func TestMerge(t *testing.T) {
	got := Merge([]string{"PATH=/bin", "B=1", "", "B="}, nil, []string{"=x", "B", "PATH=/venv/bin", "A=x=y"})
	if want := []string{"A=x=y", "B=", "PATH=/venv/bin"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
