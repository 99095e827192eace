package workers

import (
	"fmt"
	"strings"
	"testing"
)

func TestAPanicReachesTheCallerAfterAllWorkers(t *testing.T) {
	finished := false
	defer func() {
		if got := fmt.Sprint(recover()); !strings.HasPrefix(got, "bug") || !strings.Contains(got, "workers_test.go") || !finished {
			t.Errorf("got %q with finished = %v, want the panic and its place after the other worker", got, finished)
		}
	}()
	var g Group
	g.Go(func() { panic("bug") })
	g.Go(func() { finished = true })
	g.Wait()
}
