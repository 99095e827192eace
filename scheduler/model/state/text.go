package state

import (
	"encoding/json"
	"strings"
	"unique"

	"github.com/sluice-project/sluice/workload"
)

// Text is a document whose lines are interned. The thousands of jobs that one script submits differ in
// two or three lines, and their documents take most of a full queue's memory. Its JSON form is a
// string.
type Text struct{ lines []unique.Handle[string] }

// TextOf interns a document.
func TextOf(s string) Text {
	if s == "" {
		return Text{}
	}
	t := Text{lines: make([]unique.Handle[string], 0, strings.Count(s, "\n")+1)}
	for line := range strings.SplitAfterSeq(s, "\n") {
		t.lines = append(t.lines, unique.Make(line))
	}
	return t
}

// String returns the exact original document.
func (t Text) String() string {
	n := 0
	for _, line := range t.lines {
		n += len(line.Value())
	}
	var b strings.Builder
	b.Grow(n)
	for _, line := range t.lines {
		b.WriteString(line.Value())
	}
	return b.String()
}

// IsZero reports whether the document is empty.
func (t Text) IsZero() bool { return len(t.lines) == 0 }

func (t Text) MarshalJSON() ([]byte, error) { return json.Marshal(t.String()) }

func (t *Text) UnmarshalJSON(data []byte) error {
	var s string
	if err := json.Unmarshal(data, &s); err != nil {
		return err
	}
	*t = TextOf(s)
	return nil
}

// internSpec interns the long parts of a spec, its script and environment, so that jobs share them.
func internSpec(s workload.Spec) workload.Spec {
	one := func(text string) string { return unique.Make(text).Value() }
	s.Run.Script = one(s.Run.Script)
	if s.Run.Env != nil {
		env := make(map[string]string, len(s.Run.Env))
		for name, value := range s.Run.Env { // The loop fills a map, so order does not matter.
			env[one(name)] = one(value)
		}
		s.Run.Env = env
	}
	return s
}
