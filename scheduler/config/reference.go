package config

import (
	"reflect"
	"slices"
	"strings"
)

// Field describes one key of a kind of document to the people who write it. The
// pages docs/policy.md and docs/job.md and the answer of `sluice
// policy fields` are made of these. They come from the tags by which documents
// are read, so that what is read is described.
type Field struct {
	Path  string   `json:"path"`            // as in messages, without positions: power.halls[].cap
	Keys  bool     `json:"keys,omitempty"`  // holds the keys that are listed below it
	List  bool     `json:"list,omitempty"`  // of such values
	Named bool     `json:"named,omitempty"` // such values under names of your own
	Words []string `json:"words,omitempty"` // the only ones that it takes
	Form  *Form    `json:"form,omitempty"`  // of any other value

	// What holds where the key is left out: it may not be, it has this value, or
	// as the words say.
	Required bool   `json:"required,omitempty"`
	Default  string `json:"default,omitempty"`
	Without  string `json:"without,omitempty"`

	Meaning string `json:"meaning"`
}

// Fields lists every key of a kind of policy, KindRig or KindJob, in the order in
// which they are rendered; of a kind that is none it lists nothing.
func Fields(kind Kind) []Field {
	if kind == KindJob {
		return fieldsOf(nil, "", reflect.TypeFor[jobDoc](), nil)
	}
	d := Document{Kind: kind}
	body := d.newBody()
	if kind == KindRig {
		body = new(Rig)
	}
	if body == nil {
		return nil
	}
	name := field{key: d.nameKey(), unit: d.nameUnit(), required: true, meaning: AboutKind(kind).Name}
	if kind == KindCluster {
		name.unit = "enum:" + ClusterName
	}
	if kind == KindPrices {
		name.required, name.missing = false, "the source"
	}
	out := []Field{name.described()}
	return fieldsOf(out, "", reflect.TypeOf(body).Elem(), notNarrowing[kind])
}

// fieldsOf adds the keys of a struct and of those below it. A scope is without
// the parts that its kind does not take.
func fieldsOf(out []Field, path string, t reflect.Type, without []string) []Field {
	for _, f := range schemaOf(t).fields {
		if t == reflect.TypeFor[Scope]() && slices.Contains(without, f.key) {
			continue
		}
		of := t.Field(f.index).Type
		list := of.Kind() == reflect.Slice
		if list || of.Kind() == reflect.Pointer {
			of = of.Elem()
		}
		d := f.described()
		d.Path, d.List, d.Named, d.Keys = join(path, f.key), list, of.Kind() == reflect.Map, compound(of)
		out = append(out, d)
		if d.Keys && list {
			out = fieldsOf(out, d.Path+"[]", of, without)
		} else if d.Keys {
			out = fieldsOf(out, d.Path, of, without)
		}
	}
	return out
}

// described is a key of its own, without those around it.
func (f field) described() Field {
	d := Field{Path: f.key, Required: f.required, Meaning: f.meaning}
	if words, ok := strings.CutPrefix(f.unit, "enum:"); ok {
		d.Words = strings.Split(words, "|")
	} else if f.unit == "bool" {
		d.Words = []string{"true", "false"}
	} else if form, ok := formOf(f.unit); ok {
		d.Form = &form
	}
	if value, ok := strings.CutPrefix(f.missing, "="); ok {
		d.Default = value
	} else if !f.required {
		d.Without = f.missing
	}
	return d
}

// Value says what is written behind the key, with backquotes around what is
// written as it stands.
func (f Field) Value() string {
	text := ""
	switch {
	case f.Keys:
		text = "keys below"
	case f.Form != nil && f.Form.Plain:
		text = f.Form.Name
	case f.Form != nil:
		text = f.Form.Name + ", `" + f.Form.Example + "`"
	default:
		text = "`" + strings.Join(f.Words, "`, `") + "`"
	}
	switch {
	case f.List:
		return "list: " + text
	case f.Named:
		return "by name: " + text
	}
	return text
}

// LeftOut says what holds without the key, likewise.
func (f Field) LeftOut() string {
	switch {
	case f.Required:
		return "required"
	case f.Default != "":
		return "`" + f.Default + "`"
	}
	return f.Without
}
