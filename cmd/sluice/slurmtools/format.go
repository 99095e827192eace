package slurmtools

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/sluice-project/sluice/workload"
)

// slurmField is one field of a list. It is selected by its letter in -o and by its name in -O, and can
// be a sort key.
type slurmField[T any] struct {
	letter    byte // letter is 0 if the field has none.
	name      string
	head      string
	keepValue bool         // The value is never cut to the width, as with times and nodes.
	keepHead  bool         // The header is never cut to the width.
	cut       func(T) bool // cut selects the items that are cut despite keepValue.
	cell      func(T) string
	number    func(T) int64 // number is the sort key; nil sorts by the text.
}

// slurmColumn is a field with the layout that a format gives it, or the text between two fields.
type slurmColumn[T any] struct {
	text  string
	field *slurmField[T]
	width int
	right bool
}

// letterFormat parses %[.][width]letter, the -o format of squeue and sinfo. A minus is accepted as in
// printf, and means the default, left alignment.
func letterFormat[T any](tool, format string, fields []slurmField[T]) ([]slurmColumn[T], error) {
	if strings.EqualFold(format, "%all") {
		var all []string
		for _, f := range fields {
			if f.letter != 0 {
				all = append(all, "%"+string(f.letter))
			}
		}
		slices.SortStableFunc(all, func(x, y string) int { return cmp.Compare(x[1]^' ', y[1]^' ') }) // Lower case comes first.
		format = strings.Join(all, "|")
	}
	var columns []slurmColumn[T]
	for format != "" {
		text, token, field := strings.Cut(format, "%")
		token = strings.TrimLeft(token, "%") // Repeated signs count as one.
		if text != "" {
			columns = append(columns, slurmColumn[T]{text: text})
		}
		if !field {
			break
		}
		c := slurmColumn[T]{}
		token, c.right = strings.CutPrefix(strings.TrimPrefix(token, "-"), ".")
		digits := len(token) - len(strings.TrimLeft(token, "0123456789"))
		c.width = boundedWidth(token[:digits])
		if token = token[digits:]; token == "" {
			return nil, badField(tool, "%", fields)
		}
		at := slices.IndexFunc(fields, func(f slurmField[T]) bool { return f.letter == token[0] })
		if at < 0 {
			return nil, badField(tool, "%"+token[:1], fields)
		}
		c.field, format = &fields[at], token[1:]
		columns = append(columns, c)
	}
	return columns, nil
}

// nameFormat parses a comma-separated list of name[:[.]width[text]], the -O format. The default width
// is 20, and 0 means the width of the value.
func nameFormat[T any](tool, format string, fields []slurmField[T]) ([]slurmColumn[T], error) {
	var columns []slurmColumn[T]
	for item := range strings.SplitSeq(format, ",") {
		name, size, sized := strings.Cut(item, ":")
		if name = strings.TrimSpace(name); name == "" {
			continue
		}
		at := slices.IndexFunc(fields, func(f slurmField[T]) bool {
			return slices.ContainsFunc(strings.Fields(f.name), func(n string) bool { return strings.EqualFold(n, name) })
		})
		if at < 0 {
			return nil, badField(tool, name, fields)
		}
		c := slurmColumn[T]{field: &fields[at], width: 20}
		tail := ""
		if sized {
			size, c.right = strings.CutPrefix(size, ".")
			digits := len(size) - len(strings.TrimLeft(size, "0123456789"))
			c.width, tail = boundedWidth(size[:digits]), size[digits:]
		}
		columns = append(columns, c)
		if tail != "" {
			columns = append(columns, slurmColumn[T]{text: tail})
		}
	}
	return columns, nil
}

// boundedWidth parses a column width and limits it to 4096.
func boundedWidth(digits string) int {
	if digits == "" {
		return 0
	}
	if n, err := strconv.Atoi(digits); err == nil && n < 4096 {
		return n
	}
	return 4096
}

func badField[T any](tool, typed string, fields []slurmField[T]) error {
	var known []string
	for _, f := range fields {
		if strings.HasPrefix(typed, "%") && f.letter != 0 {
			known = append(known, "%"+string(f.letter))
		} else if !strings.HasPrefix(typed, "%") {
			known = append(known, strings.Fields(f.name)...)
		}
	}
	slices.Sort(known)
	return workload.Errorf(workload.Invalid, "%s: Invalid job format specification: %s", tool, strings.TrimPrefix(typed, "%")).
		Hint("known: %s", strings.Join(slices.Compact(known), " "))
}

// helpFields lists the letters that -o accepts, or the names that -O accepts.
func helpFields[T any](a *app, letters bool, fields []slurmField[T]) {
	for _, f := range fields {
		name := strings.Fields(f.name)[0]
		switch {
		case !letters:
			fmt.Fprintln(a.out, name)
		case f.letter != 0:
			fmt.Fprintf(a.out, "%%%c  %s\n", f.letter, name)
		}
	}
}

// printClusterHeader prints the first line of squeue and sinfo with --clusters. Callers that pass the
// option skip that line.
func (a *app) printClusterHeader(given givenOptions) {
	if given.has("clusters") && !given.has("noheader") {
		fmt.Fprintln(a.out, "CLUSTER: "+slurmPartition)
	}
}

// printDateHeader prints the date above a long, verbose or repeated list.
func (a *app) printDateHeader(given givenOptions) {
	if !given.has("noheader") && (given.has("long") || given.has("iterate") || given.has("verbose")) {
		fmt.Fprintln(a.out, a.now().Format("Mon Jan 02 15:04:05 2006"))
	}
}

// printOptions lists the options above the output, as squeue and sinfo do with --verbose.
func (a *app) printOptions(given givenOptions, known []slurmOption) {
	if !given.has("verbose") || given.wantsDocument() {
		return
	}
	rule := strings.Repeat("-", 29)
	fmt.Fprintln(a.out, rule)
	for _, o := range known {
		name, value := o.name(), "(null)"
		switch {
		case strings.HasPrefix(strings.ToLower(name), "help"):
			continue
		case name == "verbose":
			value = strconv.Itoa(len(given[name]))
		case name == "iterate":
			value = cmp.Or(given.last(name), "0")
		case o.takes == noValue:
			value = strconv.FormatBool(given.has(name))
		case given.has(name):
			value = given.last(name)
		}
		fmt.Fprintf(a.out, "%-11s = %s\n", name, clean(value))
	}
	fmt.Fprint(a.out, rule, "\n\n\n")
}

// printColumns prints a header line and one line for each item.
func printColumns[T any](a *app, columns []slurmColumn[T], head bool, items []T) {
	line := func(get func(*slurmField[T]) (text string, whole bool)) {
		var b strings.Builder
		for _, c := range columns {
			if c.field == nil {
				b.WriteString(c.text)
				continue
			}
			full, whole := get(c.field)
			text := []rune(clean(full))
			if c.width > 0 && len(text) > c.width && !whole {
				text = text[:c.width]
			}
			pad := strings.Repeat(" ", max(c.width-len(text), 0))
			if c.right {
				b.WriteString(pad + string(text))
			} else {
				b.WriteString(string(text) + pad)
			}
		}
		fmt.Fprintln(a.out, b.String())
	}
	if head {
		line(func(f *slurmField[T]) (string, bool) { return f.head, f.keepHead })
	}
	for _, item := range items {
		line(func(f *slurmField[T]) (string, bool) {
			return f.cell(item), f.keepValue && (f.cut == nil || !f.cut(item))
		})
	}
}

// sortBy sorts by a list of field letters. A minus before a letter reverses its order. The sort is
// stable.
func sortBy[T any](tool, keys string, fields []slurmField[T], items []T) error {
	type key struct {
		field *slurmField[T]
		sign  int
	}
	var order []key
	for item := range strings.SplitSeq(keys, ",") {
		if strings.EqualFold(strings.TrimLeft(strings.TrimSpace(item), "+-"), "cluster") {
			continue // There is only one cluster.
		}
		sign := 1
		for _, r := range strings.TrimSpace(item) {
			at := slices.IndexFunc(fields, func(f slurmField[T]) bool { return f.letter != 0 && rune(f.letter) == r })
			switch {
			case r == '-':
				sign = -1
			case r == '+', r == '#': // #P sorts by partition, and there is only one.
				sign = 1
			case at < 0:
				return workload.Errorf(workload.Invalid, "%s: Invalid sort specification: %c", tool, r)
			default:
				order = append(order, key{&fields[at], sign})
				sign = 1
			}
		}
	}
	slices.SortStableFunc(items, func(x, y T) int {
		for _, k := range order {
			by := 0
			if k.field.number != nil {
				by = cmp.Compare(k.field.number(x), k.field.number(y))
			} else {
				by = strings.Compare(k.field.cell(x), k.field.cell(y))
			}
			if by != 0 {
				return by * k.sign
			}
		}
		return 0
	})
	return nil
}
