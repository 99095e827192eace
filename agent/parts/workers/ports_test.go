package workers

import "testing"

func TestNoTwoMinersGetOnePort(t *testing.T) {
	var p ports
	seen := map[int]bool{}
	for range 200 {
		port, err := p.free()
		if err != nil || seen[port] {
			t.Fatalf("port %d again, %v", port, err)
		}
		seen[port] = true
	}
	for port := range seen {
		if p.reserve(port) {
			t.Errorf("port %d is given again at once", port)
		}
	}
}
