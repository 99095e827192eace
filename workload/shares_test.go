package workload

import (
	"maps"
	"testing"
)

func TestShareOut(t *testing.T) {
	type counts = map[TenantName]int
	for name, c := range map[string]struct {
		total       int
		wants, want counts
	}{
		"enough for all":          {10, counts{"a": 3, "b": 7}, counts{"a": 3, "b": 7}},
		"one wants everything":    {10, counts{"a": 99, "b": 1}, counts{"a": 9, "b": 1}},
		"two want everything":     {10, counts{"a": 99, "b": 50, "c": 2}, counts{"a": 4, "b": 4, "c": 2}},
		"more tenants than parts": {1, counts{"a": 5, "b": 5, "c": 0}, counts{"a": 1, "b": 1, "c": 0}},
	} {
		if got := ShareOut(c.total, c.wants); !maps.Equal(got, c.want) {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}
