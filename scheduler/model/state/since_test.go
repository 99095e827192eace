package state

import (
	"reflect"
	"testing"
)

func TestATaggedFieldIsFoundWhereverItIsSet(t *testing.T) {
	type leaf struct {
		Old int
		New string `since:"11"`
	}
	type tree struct {
		List  []leaf
		ByKey map[string]*leaf
		Later *leaf `since:"12"`
		Plain []int
	}
	find := newestIn(reflect.TypeFor[tree](), map[reflect.Type]bool{})
	for want, values := range map[int][]tree{
		0:  {{}, {List: []leaf{{Old: 1}}, ByKey: map[string]*leaf{"a": nil}, Plain: []int{1}}},
		11: {{List: []leaf{{}, {New: "x"}}}, {ByKey: map[string]*leaf{"a": {}, "b": {New: "x"}}}},
		12: {{Later: &leaf{}}, {Later: &leaf{New: "x"}}},
	} {
		for _, v := range values {
			if got := find(reflect.ValueOf(v)); got != want {
				t.Errorf("%+v needs %d, want %d", v, got, want)
			}
		}
	}
	if newestIn(reflect.TypeFor[[]struct{ Old int }](), map[reflect.Type]bool{}) != nil {
		t.Error("a type without a tagged field is searched")
	}
}
