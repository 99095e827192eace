package runner

import (
	"fmt"
	"slices"
	"testing"
	"time"
)

func TestLackOfRoomCostsTheLargestTenant(t *testing.T) {
	t.Parallel()
	began := time.Unix(1_800_000_000, 0)
	var runs []endedRun
	for i := range alwaysKept + 2 {
		at := began.Add(time.Duration(i) * time.Minute)
		runs = append(runs, endedRun{id: fmt.Sprint("small", i), Tenant: "a", Bytes: 1, at: at},
			endedRun{id: fmt.Sprint("large", i), Tenant: "b", Bytes: 100, at: at.Add(24 * time.Hour)})
	}
	for _, tt := range []struct {
		name   string
		before time.Time
		lack   int64
		want   []string
	}{
		{"room for all", began, 0, nil},
		{"one is old", began.Add(time.Second), 0, []string{"small0"}},
		{"a little is lacking", began, 50, []string{"large0"}},
		{"something else fills the disk", began, 1 << 40, []string{"large0", "large1"}},
	} {
		if got := expired(runs, tt.before, tt.lack); !slices.Equal(got, tt.want) {
			t.Errorf("%s: got %q, want %q", tt.name, got, tt.want)
		}
	}
}
