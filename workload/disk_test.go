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

func TestFloorsLeaveOutReservedBlocks(t *testing.T) {
	d := DiskOfBlocks(1<<30, 252, 174, 12)
	got := []int64{d.Size >> 30, d.Usable() >> 30, d.StoreFloor() >> 30}
	if want := []int64{252, 90, 9}; !slices.Equal(got, want) {
		t.Errorf("size, usable size and the store's floor in GiB: got %v, want %v", got, want)
	}
}
