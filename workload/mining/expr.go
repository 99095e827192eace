package mining

import (
	"encoding/json"
	"maps"
	"math/big"
	"slices"
	"strconv"
	"strings"

	"github.com/sluice-project/sluice/workload"
)

// An expression finds one figure in a miner's answer:
//
//	hashrate.total[0] | hashrate.total[1] H/s      the first that is known
//	Algorithms[0].Total_Performance * Algorithms[0].Performance_Factor H/s
//	devices[*].speed H/s                           the sum over a list, or an object's members
//	SUMMARY[0]."MHS av" MH/s                       a key with blanks or signs
//	result[2][;0] kH/s                             the first part of "30502;1;0"
//	results.shares_total - results.shares_good
//
// Blanks stand between the parts; "|" binds least, then "+" and "-", then "*".
// Everything is exact: no float meets a figure. What is missing, null, negative
// or no number is not known, and so is whatever is made of it; but a sum over a
// list leaves out its members that are null, as a card that has just started
// has no figure yet.
type expr struct {
	alternatives []sum
	scale        *big.Rat // of the unit
}

type sum []signed

type signed struct {
	minus   bool
	factors []term
}

// term is a number or a path.
type term struct {
	number *big.Rat
	steps  []step
}

type step struct {
	key   string // of an object; also of an index in a list, for maps with numbers as keys
	all   bool
	index int // -1 = by key
	part  int // of a string, split at semicolons; -1 = no
}

// units of an expression, by what it is to give; the base is the first's.
var units = map[string]map[string]string{
	// milli-hashes a second. Solutions and graphs count as hashes.
	"hashrate": {"H/s": "1e3", "kH/s": "1e6", "KH/s": "1e6", "MH/s": "1e9", "GH/s": "1e12", "TH/s": "1e15", "PH/s": "1e18", "Sol/s": "1e3", "kSol/s": "1e6"},
	// thousands of hashes
	"work": {"H": "1e-3", "kH": "1", "MH": "1e3", "GH": "1e6", "TH": "1e9"},
	// milliwatts
	"power":  {"mW": "1", "W": "1e3", "kW": "1e6"},
	"count":  {"": "1"},
	"uptime": {"s": "1", "min": "60", "ms": "1e-3"},
}

const maxExpr = 512

// compile reads an expression that gives a figure of a sort of units.
func compile(text, sort string) (*expr, error) {
	if len(text) > maxExpr {
		return nil, workload.Errorf(workload.Invalid, "is longer than %d bytes", maxExpr)
	}
	words, err := split(text)
	if err != nil {
		return nil, err
	}
	e := &expr{scale: big.NewRat(1, 1)}
	if sort != "count" {
		scale, known := "", false
		if len(words) > 1 {
			scale, known = units[sort][words[len(words)-1]]
		}
		if !known {
			return nil, workload.Errorf(workload.Invalid, "%q does not end in a unit, which is one of %s", text, strings.Join(slices.Sorted(maps.Keys(units[sort])), ", "))
		}
		e.scale.SetString(scale)
		words = words[:len(words)-1]
	}
	now, next, operand := sum{}, signed{}, true
	for _, w := range words {
		if operator := w == "|" || w == "+" || w == "-" || w == "*"; operator == operand {
			return nil, workload.Errorf(workload.Invalid, "%q has %q where %s is expected", text, w, map[bool]string{true: "a path or number", false: "one of | + - *"}[operand])
		}
		switch {
		case operand:
			t, err := parseTerm(w)
			if err != nil {
				return nil, err
			}
			next.factors = append(next.factors, t)
		case w == "|":
			e.alternatives, now, next = append(e.alternatives, append(now, next)), sum{}, signed{}
		case w == "+" || w == "-":
			now, next = append(now, next), signed{minus: w == "-"}
		}
		operand = !operand
	}
	if operand {
		return nil, workload.Errorf(workload.Invalid, "%q is incomplete: expected a path or number", text)
	}
	e.alternatives = append(e.alternatives, append(now, next))
	return e, nil
}

// split cuts at blanks outside of quotation marks.
func split(text string) ([]string, error) {
	var words []string
	var b strings.Builder
	quoted := false
	for _, c := range []byte(text) {
		if c == '"' {
			quoted = !quoted
		}
		if c == ' ' && !quoted {
			if b.Len() > 0 {
				words = append(words, b.String())
				b.Reset()
			}
			continue
		}
		b.WriteByte(c)
	}
	if b.Len() > 0 {
		words = append(words, b.String())
	}
	if quoted || len(words) == 0 {
		return nil, workload.Errorf(workload.Invalid, "%q is not a valid expression", text).Hint("for example, gpus[*].hashrate H/s")
	}
	return words, nil
}

func parseTerm(w string) (term, error) {
	if c := w[0]; c >= '0' && c <= '9' {
		n, ok := decimal(w)
		if !ok {
			return term{}, workload.Errorf(workload.Invalid, "%q is not a number", w)
		}
		return term{number: n}, nil
	}
	var t term
	rest := strings.TrimPrefix(strings.TrimPrefix(w, "$"), ".")
	for rest != "" {
		var s step
		var err error
		if s, rest, err = parseStep(rest); err != nil {
			return term{}, workload.Errorf(workload.Invalid, "path %q: %w", w, err)
		}
		t.steps = append(t.steps, s)
		if strings.HasPrefix(rest, ".") {
			if rest = rest[1:]; rest == "" {
				return term{}, workload.Errorf(workload.Invalid, "path %q ends in a dot", w)
			}
		}
	}
	if len(t.steps) == 0 {
		return term{}, workload.Errorf(workload.Invalid, "%q is not a path", w)
	}
	return t, nil
}

func parseStep(rest string) (step, string, error) {
	s := step{index: -1, part: -1}
	switch rest[0] {
	case '[':
		in, after, ok := strings.Cut(rest[1:], "]")
		if !ok {
			return s, "", workload.Errorf(workload.Invalid, "a bracket is not closed")
		}
		var err error
		switch {
		case in == "*":
			s.all = true
		case strings.HasPrefix(in, ";"):
			s.part, err = strconv.Atoi(in[1:])
		default:
			s.index, err = strconv.Atoi(in)
		}
		if err != nil || s.index < -1 || s.part < -1 || !s.all && s.index < 0 && s.part < 0 {
			return s, "", workload.Errorf(workload.Invalid, "invalid index [%s]: must have the form [*], [0] or [;0]", in)
		}
		return s, after, nil
	case '"':
		var ok bool
		if s.key, rest, ok = strings.Cut(rest[1:], `"`); !ok || s.key == "" {
			return s, "", workload.Errorf(workload.Invalid, "a quotation mark is not closed")
		}
		return s, rest, nil
	}
	end := strings.IndexAny(rest, ".[")
	if end < 0 {
		end = len(rest)
	}
	if s.key = rest[:end]; s.key == "" || strings.Contains(s.key, `"`) {
		return s, "", workload.Errorf(workload.Invalid, "a key is empty")
	}
	return s, rest[end:], nil
}

// eval gives the figure in its sort's base unit, rounded down; -1 = not known.
func (e *expr) eval(doc any) int64 {
	if e == nil {
		return -1
	}
	for _, a := range e.alternatives {
		total, known := new(big.Rat), true
		for _, s := range a {
			product := big.NewRat(1, 1)
			for _, t := range s.factors {
				v, ok := t.value(doc)
				if known = known && ok; !ok {
					break
				}
				product.Mul(product, v)
			}
			if s.minus {
				product.Neg(product)
			}
			total.Add(total, product)
		}
		if !known || total.Sign() < 0 {
			continue
		}
		total.Mul(total, e.scale)
		if q := new(big.Int).Quo(total.Num(), total.Denom()); q.IsInt64() {
			return q.Int64()
		}
	}
	return -1
}

func (t term) value(doc any) (*big.Rat, bool) {
	if t.number != nil {
		return t.number, true
	}
	total, found := new(big.Rat), false
	if !walk(doc, t.steps, func(leaf any) bool {
		if leaf == nil {
			return true // a card without a figure yet
		}
		v, ok := numberOf(leaf)
		if ok {
			total.Add(total, v)
			found = true
		}
		return ok
	}) {
		return nil, false
	}
	return total, found
}

// walk calls leaf with each value that a path leads to; false where one of them
// is refused or a step leads nowhere.
func walk(v any, steps []step, leaf func(any) bool) bool {
	if len(steps) == 0 {
		return leaf(v)
	}
	s, rest := steps[0], steps[1:]
	switch {
	case s.part >= 0:
		text, ok := v.(string)
		parts := strings.Split(text, ";")
		return ok && s.part < len(parts) && leaf(parts[s.part])
	case s.all:
		switch v := v.(type) {
		case []any:
			for _, item := range v {
				if !walk(item, rest, leaf) {
					return false
				}
			}
			return true
		case map[string]any:
			for _, key := range slices.Sorted(maps.Keys(v)) {
				if !walk(v[key], rest, leaf) {
					return false
				}
			}
			return true
		}
		return false
	case s.index >= 0:
		list, ok := v.([]any)
		return ok && s.index < len(list) && walk(list[s.index], rest, leaf)
	}
	object, ok := v.(map[string]any)
	if !ok {
		return false
	}
	child, there := object[s.key]
	return there && (child != nil || len(rest) == 0) && walk(child, rest, leaf)
}

// prefixes are the factors that may follow a number in a string, as in "4.29 G".
var prefixes = map[string]int64{"": 1, "k": 1e3, "K": 1e3, "M": 1e6, "G": 1e9, "T": 1e12, "P": 1e15}

// numberOf reads a number, or a string that is one: miners send both.
func numberOf(v any) (*big.Rat, bool) {
	switch v := v.(type) {
	case json.Number:
		return decimal(string(v))
	case string:
		digits, prefix, _ := strings.Cut(strings.TrimSpace(v), " ")
		n, ok := decimal(digits)
		if factor := prefixes[prefix]; ok && factor > 0 {
			return n.Mul(n, big.NewRat(factor, 1)), true
		}
	}
	return nil, false
}

// decimal reads a number of at least 0. One such as 1e999999999 would make the
// rational huge; no honest figure needs more than 40 characters or a two-digit
// exponent.
func decimal(s string) (*big.Rat, bool) {
	if s == "" || len(s) > 40 || strings.Trim(s, "0123456789.eE+-") != "" {
		return nil, false
	}
	if i := strings.IndexAny(s, "eE"); i >= 0 && len(s)-i > 4 {
		return nil, false
	}
	r, ok := new(big.Rat).SetString(s)
	return r, ok && r.Sign() >= 0
}
