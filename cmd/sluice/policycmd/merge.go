package policycmd

import (
	"errors"
	"fmt"
	"reflect"
	"strings"

	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
)

// mergedFile is several files joined into one text, which a server applies whole or not at all. It
// remembers the origin of each line, so that a server's errors can point to the user's files.
type mergedFile struct {
	name  string // name is the file name under which the server reports errors in text.
	text  strings.Builder
	lines int // lines is the number of lines in text.
	parts []excerpt
	known map[mergeKey]sourcedDocument

	faults config.Errors
}

// mergeKey keeps a Rig's document apart from the written one that overrides it.
type mergeKey struct {
	config.Key
	overridable bool
}

// excerpt is the range of lines in a source that holds one document.
type excerpt struct {
	*Source
	line int // The excerpt begins at this line of the source.
	text string
	at   int // The excerpt begins at this line of the merged text.
	n    int // n is the number of lines in the excerpt.
}

// sourcedDocument is a parsed policy document with the file that it came from.
type sourcedDocument struct {
	config.Document
	*Source
}

// joinSources merges the sources. It reports all errors that can be found without a server, each
// with its file and line.
func joinSources(name string, sources []Source) (*mergedFile, error) {
	j := &mergedFile{name: name, known: map[mergeKey]sourcedDocument{}}
	for i := range sources {
		s := &sources[i]
		if s.fromFolder && s.Text != "" && hasOnlyComments(s.Text) {
			continue // A document that is commented out is skipped.
		}
		if err := j.addSource(s); err != nil {
			return nil, err
		}
	}
	if len(j.faults.List) > 0 {
		return nil, &j.faults
	}
	if j.text.Len() > cli.MaxDocument {
		return nil, workload.Errorf(workload.Invalid, "%s: the files are larger than %d MiB together", name, cli.MaxDocument>>20).Hint("apply them in parts; begin with the documents that others refer to")
	}
	return j, nil
}

func (j *mergedFile) addSource(s *Source) error {
	if _, err := config.Parse(s.File, []byte(s.Text)); err != nil {
		return j.collectErrors(err)
	}
	for _, p := range s.splitDocuments() {
		if hasOnlyComments(p.text) {
			continue
		}
		docs, err := config.Parse(s.File, []byte(p.text))
		if err != nil { // The whole file parsed above, so the split must have cut through a value.
			return workload.Errorf(workload.Invalid, "%s:%d: the document separator --- is inside a value", s.File, p.line).Hint("indent the lines of the value")
		}
		isRig := config.HasRig([]byte(p.text))
		allDuplicates := true // This stays true if every document of the excerpt was already added.
		for _, d := range docs {
			key := mergeKey{d.Key(), isRig && d.Kind.OverridesRig()}
			first, seen := j.known[key]
			if !seen {
				j.known[key], allDuplicates = sourcedDocument{d, s}, false
			} else if !reflect.DeepEqual(first.Document, d) {
				if err := j.collectErrors(first.conflictError(sourcedDocument{d, s})); err != nil {
					return err
				}
			}
		}
		if !allDuplicates {
			j.appendExcerpt(p)
		}
	}
	return nil
}

// appendExcerpt adds an excerpt to the merged text, and puts a "---" line before it if it has none.
func (j *mergedFile) appendExcerpt(p excerpt) {
	if !startsWithMarker(p.text, "---") {
		j.text.WriteString("---\n")
		j.lines++
	}
	if !strings.HasSuffix(p.text, "\n") {
		p.text += "\n"
	}
	p.at, p.n = j.lines+1, strings.Count(p.text, "\n")
	j.text.WriteString(p.text)
	j.lines += p.n
	j.parts = append(j.parts, p)
}

// collectErrors records err in j.faults and returns nil if it is a list of errors in policy documents.
// It returns any other error unchanged.
func (j *mergedFile) collectErrors(err error) error {
	e, ok := errors.AsType[*config.Errors](err)
	if !ok {
		return err
	}
	j.faults.List, j.faults.More = append(j.faults.List, e.List...), j.faults.More+e.More
	if over := len(j.faults.List) - config.MaxErrors; over > 0 {
		j.faults.List, j.faults.More = j.faults.List[:config.MaxErrors], j.faults.More+over
	}
	return nil
}

// conflictError returns the error for a document that two files define differently, with both locations.
func (f sourcedDocument) conflictError(g sourcedDocument) error {
	where := f.File
	if e, ok := errors.AsType[*config.Errors](config.Locate(f.File, []byte(f.Text), f.Key(), "", "")); ok {
		where = fmt.Sprintf("%s:%d:%d", f.File, e.List[0].Line, e.List[0].Column)
	}
	var differs []string
	for _, c := range config.Diff(config.NewSet(f.Document), config.NewSet(g.Document)) {
		for _, field := range c.Fields {
			differs = append(differs, field.Path)
		}
	}
	if more := len(differs) - 3; more > 0 {
		differs = append(differs[:3], fmt.Sprintf("%d more", more))
	}
	return config.Locate(g.File, []byte(g.Text), g.Key(), "", fmt.Sprintf("a second document named %s: it differs from that of %s in %s", g.Key(), where, strings.Join(differs, ", ")))
}

// splitDocuments splits a file at the YAML document markers "---" and "...". A search by line is enough, because
// YAML allows neither at the start of a line inside a quoted or block value.
func (s *Source) splitDocuments() []excerpt {
	list := []excerpt{{Source: s, line: 1}}
	line, ended := 0, false
	for text := range strings.Lines(s.Text) {
		line++
		if line > 1 && (ended || startsWithMarker(text, "---")) {
			list = append(list, excerpt{Source: s, line: line})
		}
		list[len(list)-1].text += text
		ended = startsWithMarker(text, "...")
	}
	return list
}

func startsWithMarker(line, marker string) bool {
	rest, ok := strings.CutPrefix(line, marker)
	return ok && (rest == "" || strings.ContainsRune(" \t\r\n", rune(rest[0])))
}

// hasOnlyComments reports whether a text has nothing but comments and markers. A text with carriage returns
// is never blank, because its first comment could hide all that follows.
func hasOnlyComments(text string) bool {
	if strings.Contains(text, "\r") {
		return false
	}
	for line := range strings.Lines(text) {
		if startsWithMarker(line, "---") || startsWithMarker(line, "...") {
			line = line[3:]
		}
		if line = strings.TrimSpace(line); line != "" && line[0] != '#' {
			return false
		}
	}
	return true
}

// relocate rewrites the positions in a server's error so that they refer to the original files.
func (j *mergedFile) relocate(err error) error {
	e, ok := errors.AsType[*workload.Error](err)
	if !ok {
		return err
	}
	var faults []error
	for _, f := range wire.RemoteFaultsOf(e, j.name) {
		faults = append(faults, j.locateInSource(f))
	}
	if faults == nil {
		return err
	}
	moved := *e
	moved.Text, moved.Faults = errors.Join(faults...).Error(), nil
	return &moved
}

// locateInSource converts a fault in the merged text into an error that names the original file and line.
func (j *mergedFile) locateInSource(f workload.Fault) error {
	if f.Line == 0 {
		return errors.New(f.Text)
	}
	for _, p := range j.parts {
		if f.Line >= p.at && f.Line < p.at+p.n {
			f.File, f.Line = p.File, p.line+f.Line-p.at
			return config.Quote(f, p.Text)
		}
	}
	return config.Quote(f, j.text.String())
}
