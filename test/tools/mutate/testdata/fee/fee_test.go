package fee

import "testing"

func TestFee(t *testing.T) {
	got := [3]int{fee(200, false, false), fee(200, true, false), fee(50, false, false)}
	if want := [3]int{5, 0, 0}; got != want {
		t.Errorf("got %v, want %v", got, want)
	}
}
