// Package pattern provides regular expressions that are compiled on first use. The program has a few
// hundred, and a process uses few of them. Compiling all took a tenth of a command's start-up time.
package pattern

import (
	"regexp"
	"sync"
)

// Pattern is a regular expression. Its methods are those of package regexp.
type Pattern struct {
	text     string
	once     sync.Once
	compiled *regexp.Regexp
}

// New returns a pattern. An invalid one panics on first use.
func New(text string) *Pattern { return &Pattern{text: text} }

// Get returns the compiled expression.
func (p *Pattern) Get() *regexp.Regexp {
	p.once.Do(func() { p.compiled = regexp.MustCompile(p.text) })
	return p.compiled
}

func (p *Pattern) String() string { return p.text }

// MatchString reports whether s contains a match.
func (p *Pattern) MatchString(s string) bool { return p.Get().MatchString(s) }

// FindString returns the first match.
func (p *Pattern) FindString(s string) string { return p.Get().FindString(s) }

// FindStringSubmatch returns the first match and its parts.
func (p *Pattern) FindStringSubmatch(s string) []string { return p.Get().FindStringSubmatch(s) }

// FindAllString returns at most n matches, all of them for -1.
func (p *Pattern) FindAllString(s string, n int) []string { return p.Get().FindAllString(s, n) }

// FindAllStringSubmatch returns at most n matches with their parts, all of them for -1.
func (p *Pattern) FindAllStringSubmatch(s string, n int) [][]string {
	return p.Get().FindAllStringSubmatch(s, n)
}

// ReplaceAllString replaces each match, and expands $1 and so on in the replacement.
func (p *Pattern) ReplaceAllString(s, with string) string { return p.Get().ReplaceAllString(s, with) }
