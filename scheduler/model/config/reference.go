package config

import (
	"reflect"
	"slices"
	"strings"
)

// Field describes one key of a document to its authors. Fields make up docs/reference/policy.md, docs/reference/job.md and
// the output of `sluice policy fields`. They come from the tags that drive the parser, so every key is
// documented.
type Field struct {
	Path  string   `json:"path"`            // Path has no indexes, as in power.halls[].cap.
	Keys  bool     `json:"keys,omitempty"`  // Keys is true if the value has nested keys.
	List  bool     `json:"list,omitempty"`  // List is true for a list of such values.
	Named bool     `json:"named,omitempty"` // Named is true for a map of such values.
	Words []string `json:"words,omitempty"` // Words lists the allowed values of an enumeration.
	Form  *Form    `json:"form,omitempty"`  // Form describes any other value.

	// If the key is omitted, it is an error (Required), has a Default, or means what Without says.
	Required bool   `json:"required,omitempty"`
	Default  string `json:"default,omitempty"`
	Without  string `json:"without,omitempty"`

	Meaning string `json:"meaning"`
}

// Fields lists every key of a policy kind, KindRig, KindJob or KindService, in rendering order. It
// returns nil for an unknown kind.
func Fields(kind Kind) []Field {
	if kind == KindJob {
		return fieldsOf(nil, "", reflect.TypeFor[jobDoc](), nil)
	}
	if kind == KindService {
		return fieldsOf(nil, "", reflect.TypeFor[serviceDoc](), nil)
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
	out := []Field{name.describe()}
	return fieldsOf(out, "", reflect.TypeOf(body).Elem(), notNarrowing[kind])
}

// fieldsOf appends the keys of a struct and its nested structs. It omits the keys of a Scope that are
// listed in without.
func fieldsOf(out []Field, path string, t reflect.Type, without []string) []Field {
	for _, f := range schemaOf(t).fields {
		if t == reflect.TypeFor[Scope]() && slices.Contains(without, f.key) {
			continue
		}
		of := t.FieldByIndex(f.index).Type
		list := of.Kind() == reflect.Slice && !oneOrMore(of)
		if of.Kind() == reflect.Slice || of.Kind() == reflect.Pointer {
			of = of.Elem()
		}
		d := f.describe()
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

// describe returns the description of one key, without the path of its parents.
func (f field) describe() Field {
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

// Value describes the key's value in Markdown, with literal text in backquotes.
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

// LeftOut describes in Markdown what applies if the key is omitted.
func (f Field) LeftOut() string {
	switch {
	case f.Required:
		return "required"
	case f.Default != "":
		return "`" + f.Default + "`"
	}
	return f.Without
}
