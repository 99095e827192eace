package pattern

import (
	"regexp"
	"slices"
	"testing"
)

func TestPatternsAreRegularExpressions(t *testing.T) {
	const text = `(?i)(\w)-(\d+)`
	p, r := New(text), regexp.MustCompile(text)
	for _, s := range []string{"", "a-1, B-22", "none"} {
		if p.MatchString(s) != r.MatchString(s) || p.FindString(s) != r.FindString(s) ||
			!slices.Equal(p.FindStringSubmatch(s), r.FindStringSubmatch(s)) ||
			!slices.Equal(p.FindAllString(s, -1), r.FindAllString(s, -1)) || len(p.FindAllStringSubmatch(s, 1)) != len(r.FindAllStringSubmatch(s, 1)) ||
			p.ReplaceAllString(s, "$2") != r.ReplaceAllString(s, "$2") || p.String() != r.String() {
			t.Errorf("%q is read differently", s)
		}
	}
}
