package state

import (
	"reflect"
	"strconv"
	"testing"
)

// Every kind of command counts as a body and declares its version. A command without a version would
// stop the older servers of a cluster.
func TestEveryKindSaysItsVersion(t *testing.T) {
	since := map[string]int{
		"Policy": Version4, "Quotes": Version4, "Node": Version4, "Devices": Version4, "Silent": Version4, "Lost": Version4, "Events": Version4, "Submit": Version4, "Cancel": Version4, "Plan": Version4, "Server": Version4, "Token": Version4, "Consume": Version4,
		"Orders": Version10, "Stored": Version10,
		"Incidents": Version10, "Taken": Version10, "Targets": Version10, "Priced": Version10,
		"Changed": Version10, "Earned": Version10, "Secret": Version10, "Revoke": Version10, "Remove": Version10, "Closed": Version10,
		"Handed": Version10, "Proposed": Version10, "Judged": Version10, "Authority": Version10,
		"Payments": Version10, "Noted": Version10, "Drew": Version10,
		"Fence": Version4, "Release": Version4, "Steer": Version4, "Saved": Version4, "Bearer": Version4, "Summed": Version4, "Raise": Version4,
	}
	for f := range reflect.TypeFor[Command]().Fields() {
		if f.Type.Kind() != reflect.Pointer {
			continue
		}
		var c Command
		reflect.ValueOf(&c).Elem().FieldByIndex(f.Index).Set(reflect.New(f.Type.Elem()))
		if c.bodies() != 1 {
			t.Errorf("%s: bodies does not count it", f.Name)
		}
		if tagged, err := strconv.Atoi(f.Tag.Get("since")); err == nil {
			since[f.Name] = tagged
		}
		if want, known := since[f.Name]; !known {
			t.Errorf("%s is new: give it the tag since", f.Name)
		} else if c.Needs() != want {
			t.Errorf("%s needs version %d, want %d", f.Name, c.Needs(), want)
		}
	}
}
