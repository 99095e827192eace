package agent

import (
	"reflect"
	"testing"

	"github.com/sluice-project/sluice/test/expect"
)

// A forgotten need would show only as a panic, on the path that uses it.
func TestEveryPartHasItsNeeds(t *testing.T) {
	a, err := New(config(t.TempDir()))
	expect.NoError(t, err)
	defer a.Close()
	for field, part := range reflect.ValueOf(a.parts).Fields() {
		needs := part.Elem().FieldByName("Needs")
		if !needs.IsValid() {
			continue
		}
		for need, value := range needs.Fields() {
			if value.IsNil() {
				t.Errorf("%s: got no %s, want it set in connectParts", field.Name, need.Name)
			}
		}
	}
}
