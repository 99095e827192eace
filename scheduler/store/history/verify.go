package history

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"

	"github.com/sluice-project/sluice/workload"
)

// Damage says what kind of thing is wrong.
type Damage string

const (
	// Altered: bytes are not those that were written.
	Altered Damage = "altered"
	// Missing: entries are not there.
	Missing Damage = "missing"
)

// Problem is the first thing that is wrong with a history.
type Problem struct {
	Kind  Damage
	After uint64 // the last good entry before it; 0 = none
	Index uint64 // the first entry that is bad or missing, as far as can be told
	File  string // name within the directory
	Line  int64  // counted from 1
	Text  string
}

func (p *Problem) error(dir string) error {
	return workload.Errorf(workload.Internal, "%s:%d: %s", filepath.Join(dir, p.File), p.Line, p.Text).
		Hint("the file was damaged after it was written; restore it from a backup or copy it from another server, where it is the same byte for byte, then start again")
}

// Report is the outcome of Verify.
type Report struct {
	Entries int64
	Head    Head // the last good entry
	Problem *Problem
}

// Verify reads every file again and checks every hash. The error is for a disk
// or an archive that cannot be read; what is wrong with the history is in the report.
func (l *Log) Verify() (Report, error) {
	l.mu.Lock()
	segs, head := slices.Clone(l.segs), l.head
	l.mu.Unlock()
	var rep Report
	for _, s := range segs {
		if s.prev != rep.Head.Hash {
			rep.Problem = &Problem{Kind: Missing, After: rep.Head.Index, Index: rep.Head.Index + 1, File: s.name, Line: 1,
				Text: fmt.Sprintf("the entries between %d and %d are missing", rep.Head.Index, s.first)}
			return rep, nil
		}
		now, bad, err := l.rescan(s, func(e Entry, _ int64) error {
			rep.Entries++
			rep.Head = Head{e.Index, e.Hash}
			return nil
		})
		switch {
		case errors.Is(err, errAlteredObject):
			rep.Problem = &Problem{Kind: Altered, After: rep.Head.Index, Index: s.first, File: stubName(s.name), Line: 1, Text: err.Error()}
			return rep, nil
		case os.IsNotExist(err):
			rep.Problem = &Problem{Kind: Missing, After: rep.Head.Index, Index: s.first, File: s.name, Line: 1, Text: "the file is gone"}
			return rep, nil
		case err != nil:
			return rep, err
		case now.size < s.size && bad != nil && bad.Kind == Altered:
			bad.After = rep.Head.Index
			rep.Problem = bad
			return rep, nil
		case now.size < s.size:
			rep.Problem = &Problem{Kind: Missing, After: rep.Head.Index, Index: rep.Head.Index + 1, File: s.name, Line: now.lines + 1,
				Text: fmt.Sprintf("the file ends after entry %d; entries up to %d are missing", rep.Head.Index, s.end.Index)}
			return rep, nil
		case rep.Head != s.end:
			rep.Problem = &Problem{Kind: Altered, After: rep.Head.Index, Index: rep.Head.Index, File: s.name, Line: s.lines,
				Text: "the file's history has changed"}
			return rep, nil
		}
	}
	if rep.Head != head {
		rep.Problem = &Problem{Kind: Missing, After: rep.Head.Index, Index: rep.Head.Index + 1,
			Text: fmt.Sprintf("the entries from %d to %d are missing", rep.Head.Index+1, head.Index)}
	}
	return rep, nil
}

// rescan is scan for a segment that may be archived. Entries appended since belong to the next check.
func (l *Log) rescan(s segment, each func(e Entry, end int64) error) (segment, *Problem, error) {
	r, err := l.open(s)
	if err != nil {
		return segment{}, nil, err
	}
	defer r.close()
	return scanLines(r, s.name, each)
}

// Follow reads a whole history as LinesTo gives it, and returns its last entry. The archived files
// stand for their entries. It is an error where an entry does not follow the one before it.
func Follow(r io.Reader, archived ...Archived) (Head, error) {
	var at Head
	var covered uint64 // An archived file holds the entries up to this index, and the lines may repeat them.
	for in := newLineReader(r); ; {
		for len(archived) > 0 && archived[0].Prev == at.Hash {
			at, covered, archived = archived[0].End, archived[0].End.Index, archived[1:]
		}
		line, err := in.next()
		if err != nil || line == nil {
			return at, err
		}
		e, err := parseLine(line)
		if err == nil && e.Index <= covered {
			continue
		}
		if err == nil && (e.Prev != at.Hash || e.Index <= at.Index) {
			err = fmt.Errorf("%w: it does not follow entry %d", errLine, at.Index)
		}
		if err != nil {
			return at, fmt.Errorf("after entry %d: %w", at.Index, err)
		}
		at = Head{e.Index, e.Hash}
	}
}
