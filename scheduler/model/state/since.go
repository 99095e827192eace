package state

import (
	"reflect"
	"strconv"
	"sync"

	"github.com/sluice-project/sluice/scheduler/model/config"
)

// A field that a version of the commands added carries the tag `since:"11"`, wherever its type
// lives. The tag is all that Needs has to know of it.

// search returns the highest version among the tagged fields that are set in a value, or 0.
type search func(reflect.Value) int

var newestOfCommand = sync.OnceValue(func() search { return newestIn(reflect.TypeFor[Command](), map[reflect.Type]bool{}) })

// versioned is an old type that has gained new values. Each value reports its own version.
type versioned interface{ Since() int }

// newestIn builds the search for a type. It returns nil where the type holds no tagged field,
// so a large plan costs nothing. Within names the types on the way here.
func newestIn(t reflect.Type, within map[reflect.Type]bool) search {
	if within[t] {
		return nil
	}
	within[t] = true
	defer delete(within, t)

	if t == reflect.TypeFor[*config.Set]() {
		return through(newestIn(reflect.TypeFor[config.Document](), within), func(v reflect.Value, of search) (version int) {
			for d := range v.Interface().(*config.Set).All() {
				version = max(version, of(reflect.ValueOf(d)))
			}
			return version
		})
	}
	parts := newestInParts(t, within)
	if t.Kind() == reflect.Pointer || !t.Implements(reflect.TypeFor[versioned]()) {
		return parts
	}
	return func(v reflect.Value) int {
		version := v.Interface().(versioned).Since()
		if parts != nil {
			version = max(version, parts(v))
		}
		return version
	}
}

func newestInParts(t reflect.Type, within map[reflect.Type]bool) search {
	switch t.Kind() {
	case reflect.Pointer:
		return through(newestIn(t.Elem(), within), func(v reflect.Value, of search) int {
			if v.IsNil() {
				return 0
			}
			return of(v.Elem())
		})
	case reflect.Slice, reflect.Array, reflect.Map:
		return through(newestIn(t.Elem(), within), func(v reflect.Value, of search) (version int) {
			for _, element := range v.Seq2() { // The loop finds a maximum, so order does not matter.
				version = max(version, of(element))
			}
			return version
		})
	case reflect.Struct:
		return newestInFields(t, within)
	}
	return nil
}

func through(inner search, visit func(reflect.Value, search) int) search {
	if inner == nil {
		return nil
	}
	return func(v reflect.Value) int { return visit(v, inner) }
}

func newestInFields(t reflect.Type, within map[reflect.Type]bool) search {
	type field struct {
		index, since int
		inner        search
	}
	var fields []field
	for i := range t.NumField() {
		if f := t.Field(i); f.IsExported() || f.Anonymous {
			since, _ := strconv.Atoi(f.Tag.Get("since"))
			if inner := newestIn(f.Type, within); since > 0 || inner != nil {
				fields = append(fields, field{i, since, inner})
			}
		}
	}
	if fields == nil {
		return nil
	}
	return func(v reflect.Value) (version int) {
		for _, f := range fields {
			value := v.Field(f.index)
			if value.IsZero() {
				continue
			}
			version = max(version, f.since)
			if f.inner != nil {
				version = max(version, f.inner(value))
			}
		}
		return version
	}
}
