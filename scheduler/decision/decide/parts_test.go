package decide

import (
	"fmt"
	"runtime"
	"strings"
	"testing"
)

func TestInPartsPassesAPanicToItsCaller(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(2))
	defer func() {
		if got := fmt.Sprint(recover()); !strings.HasPrefix(got, "bug") || !strings.Contains(got, "parts_test.go") {
			t.Errorf("got %q, want the worker's panic and its place", got)
		}
	}()
	InParts(2, 1, func(from, _ int) {
		if from == 1 {
			panic("bug")
		}
	})
}
