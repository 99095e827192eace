package workload

import (
	"slices"
	"testing"
)

func TestOnlyAnInstanceOnAFilledNodeNeedsNoProfile(t *testing.T) {
	filled := Fill{Owner: GuestKubernetes}
	got := []bool{Device{UUID: "MIG-1", Fill: filled}.NeedsNoProfile(),
		Device{UUID: "GPU-1", Fill: filled}.NeedsNoProfile(), Device{UUID: "MIG-1"}.NeedsNoProfile()}
	if want := []bool{true, false, false}; !slices.Equal(got, want) {
		t.Errorf("got %v for a filled instance, a filled GPU and another instance, want %v", got, want)
	}
}
