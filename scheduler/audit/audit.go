// Package audit says in people's words what a command of the log changed, who gave it and
// why. What the cluster decides by itself is no change of anybody's: plans, prices and
// reports have no entry.
//
// An entry is a function of the command and of the state to which it was applied, so that
// the history gives the same entries on every server and at any later time.
package audit

import (
	"strings"

	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

// Entry is one thing that somebody changed.
type Entry struct {
	Index uint64           `json:"index"` // of the command in the log
	Part  int              `json:"part"`  // of a command that changed several things, from 0
	At    workload.Instant `json:"at"`    // real clock
	// Actor is who it was; empty: somebody who wrote into the policy store by hand.
	Actor  string  `json:"actor"`
	From   string  `json:"from,omitempty"`   // address
	Client string  `json:"client,omitempty"` // see identity.Caller
	What   string  `json:"what"`             // added, changed, removed, cancelled ...
	Kind   string  `json:"kind"`             // of the object: job, node, token, or a kind of policy
	Name   string  `json:"name"`             // of the object
	Fields []Field `json:"fields,omitempty"`
	Why    string  `json:"why,omitempty"`
	// Document is what a document of policy said before, to be put back; empty where there
	// was none, or where it holds keys.
	Document string `json:"document,omitempty"`
}

// Field is one value of the object before and after; empty is one that is not there.
type Field struct {
	Name   string `json:"name"`
	Before string `json:"before,omitempty"`
	After  string `json:"after,omitempty"`
}

const (
	maxFields = 200 // of one entry
	maxText   = 400 // bytes of one value
)

// Watch looks at a state before a command is applied to it, and returns what tells the
// changes afterwards.
func Watch(s *state.State, c state.Command) func(state.Result) []Entry {
	tell := teller(s, c)
	if tell == nil { // nobody has to answer for it
		return func(state.Result) []Entry { return nil }
	}
	return func(r state.Result) []Entry {
		if r.Error != "" || r.Repeat {
			return nil // it changed nothing
		}
		out := tell(r)
		for i := range out {
			e := &out[i]
			e.Index, e.Part, e.At = s.Index, i, s.Wall
			if c.Policy == nil {
				e.Actor, e.From, e.Client = c.Actor, c.Via.From, c.Via.Client
			}
			if c.Noted == nil { // a command in a job stands there whole
				e.Why = clip(e.Why)
			}
			e.Fields = bounded(e.Fields)
		}
		return out
	}
}

func bounded(fields []Field) []Field {
	if len(fields) > maxFields {
		fields = append(fields[:maxFields:maxFields], Field{Name: "and more"})
	}
	for i, f := range fields {
		fields[i] = Field{f.Name, clip(workload.WithoutKeys(f.Before)), clip(workload.WithoutKeys(f.After))}
	}
	return fields
}

// clip ends a long text between two characters.
func clip(s string) string {
	if len(s) <= maxText {
		return s
	}
	return strings.ToValidUTF8(s[:maxText], "") + "..."
}

// one is an entry about one object.
func one(what, kind, name, why string, fields ...Field) []Entry {
	var some []Field
	for _, f := range fields {
		if f.Before != f.After {
			some = append(some, f)
		}
	}
	return []Entry{{What: what, Kind: kind, Name: name, Why: why, Fields: some}}
}

var opWords = map[config.Op]string{config.Added: "added", config.Changed: "changed", config.Removed: "removed"}

// documents tells how two policies differ.
func documents(before, after *config.Set, words []config.Word, why string) []Entry {
	var out []Entry
	var told config.Foreseen // of a batch it stands with each document
	for _, d := range config.Diff(before, after) {
		e := Entry{What: opWords[d.Op], Kind: string(d.Key.Kind), Name: d.Key.Name, Why: why}
		for _, f := range d.Fields {
			e.Fields = append(e.Fields, Field{f.Path, f.Old, f.New})
		}
		for _, w := range words {
			if w.Key == d.Key {
				e.Actor, e.From, e.Client, e.Why = w.Actor, w.From, w.Client, w.Comment
				if w.Foreseen != nil && *w.Foreseen != told {
					told = *w.Foreseen
					e.Fields = append(e.Fields, foreseen(told)...)
				}
			}
		}
		if now, _ := after.Get(d.Key); e.Why == "" && now.Override != nil {
			e.Why = now.Override.Reason
		}
		if old, was := before.Get(d.Key); was && !old.HasPassword() {
			if text := string(config.Render(old)); workload.WithoutKeys(text) == text {
				e.Document = text
			}
		}
		out = append(out, e)
	}
	return out
}
