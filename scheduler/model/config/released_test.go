package config

import (
	"reflect"
	"slices"
	"testing"

	"github.com/sluice-project/sluice/test/released"
)

// TestReleasedKeys checks that every released key is still read.
func TestReleasedKeys(t *testing.T) {
	now := released.Surface{}
	var walk func(thing, path string, of reflect.Type)
	walk = func(thing, path string, of reflect.Type) {
		for of.Kind() == reflect.Pointer || of.Kind() == reflect.Slice || of.Kind() == reflect.Map {
			of = of.Elem()
		}
		if of.Kind() != reflect.Struct || len(schemaOf(of).fields) == 0 {
			return
		}
		for _, f := range schemaOf(of).fields {
			now.Add(thing, path+f.key)
			walk(thing, path+f.key+".", of.FieldByIndex(f.index).Type)
		}
	}
	for _, kind := range Kinds {
		d := Document{Kind: kind}
		walk(string(kind), "", reflect.TypeOf(d.newBody()))
	}
	walk(string(KindJob), "", reflect.TypeFor[jobDoc]())
	if !slices.Contains(now["Site"], "power.halls.racks.cap") {
		t.Fatalf("keys are not found any more: %q", now["Site"])
	}
	released.Hold(t, "keys.txt", now)
}
