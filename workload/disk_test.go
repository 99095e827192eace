package workload

import (
	"slices"
	"testing"
)

func TestTheStoreStopsFirstOnDisksOfEverySize(t *testing.T) {
	for size := int64(1 << 20); size < 1<<55; size += size / 3 {
		d := Disk{Size: size}
		got := []int64{d.LogFloor(), d.JobFloor(), d.Reserve(), d.PressureFloor(), d.FetchFloor(), d.StoreFloor(), size / 2}
		if want := slices.Compact(slices.Sorted(slices.Values(got))); !slices.Equal(got, want) {
			t.Fatalf("levels of %s: got %v, want %v", FormatBytes(size), got, want)
		}
	}
}
