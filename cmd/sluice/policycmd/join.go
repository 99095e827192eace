package policycmd

import (
	"errors"
	"fmt"
	"reflect"
	"strconv"
	"strings"

	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/pattern"
)

// joint is several files as one text, which is how a server takes a change that is
// made whole or not at all. It remembers which line came from where: what a server
// says about a place is told of the file that a person can open.
type joint struct {
	name  string // by which the server calls the text
	text  strings.Builder
	lines int // in text
	parts []excerpt
	known map[config.Key]found

	faults config.Errors
}

// excerpt is whole lines of a source: one document.
type excerpt struct {
	*Source
	line int // of the source, at which it begins
	text string
	at   int // line of the joint at which it begins
	n    int // lines
}

type found struct {
	config.Document
	*Source
}

// joinSources finds the faults that need no server, all of them, each with its file
// and line.
func joinSources(name string, sources []Source) (*joint, error) {
	j := &joint{name: name, known: map[config.Key]found{}}
	for i := range sources {
		s := &sources[i]
		if s.found && s.Text != "" && blank(s.Text) {
			continue // set aside by whoever made it a comment
		}
		if err := j.add(s); err != nil {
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

func (j *joint) add(s *Source) error {
	if _, err := config.Parse(s.File, []byte(s.Text)); err != nil {
		return j.fault(err)
	}
	for _, p := range s.parts() {
		if blank(p.text) {
			continue
		}
		docs, err := config.Parse(s.File, []byte(p.text))
		if err != nil { // the whole was read without one
			return workload.Errorf(workload.Invalid, "%s:%d: a line of --- is inside a value", s.File, p.line).Hint("indent the lines of the value")
		}
		said := true // all of it, by another file
		for _, d := range docs {
			first, again := j.known[d.Key()]
			if !again {
				j.known[d.Key()], said = found{d, s}, false
			} else if !reflect.DeepEqual(first.Document, d) {
				if err := j.fault(first.contradiction(found{d, s})); err != nil {
					return err
				}
			}
		}
		if !said {
			j.append(p)
		}
	}
	return nil
}

// append adds a document, behind a marker.
func (j *joint) append(p excerpt) {
	if !isMarker(p.text, "---") {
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

// fault collects what is wrong with the documents, and returns what else is.
func (j *joint) fault(err error) error {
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

// contradiction names both places of a document that two files tell differently.
func (f found) contradiction(g found) error {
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

// parts cuts a source where YAML ends a document, which no quote and no block of
// text can hide.
func (s *Source) parts() []excerpt {
	list := []excerpt{{Source: s, line: 1}}
	line, ended := 0, false
	for text := range strings.Lines(s.Text) {
		line++
		if line > 1 && (ended || isMarker(text, "---")) {
			list = append(list, excerpt{Source: s, line: line})
		}
		list[len(list)-1].text += text
		ended = isMarker(text, "...")
	}
	return list
}

func isMarker(line, marker string) bool {
	rest, ok := strings.CutPrefix(line, marker)
	return ok && (rest == "" || strings.ContainsRune(" \t\r\n", rune(rest[0])))
}

// blank reports whether a text has comments and markers at most. With the line ends of
// old Macs a first comment would hide all that follows.
func blank(text string) bool {
	if strings.Contains(text, "\r") {
		return false
	}
	for line := range strings.Lines(text) {
		if isMarker(line, "---") || isMarker(line, "...") {
			line = line[3:]
		}
		if line = strings.TrimSpace(line); line != "" && line[0] != '#' {
			return false
		}
	}
	return true
}

var (
	placeLine   = pattern.New(`^:(\d+)(:\d+: .*)$`)
	snippetLine = pattern.New(`^( >| {2})( *\d+)( \| .*)$`)
)

// told puts what a server says of the joint's lines into those of the files.
func (j *joint) told(err error) error {
	e, ok := errors.AsType[*workload.Error](err)
	if !ok {
		return err
	}
	var out []string
	var in *excerpt
	for line := range strings.SplitSeq(e.Text, "\n") {
		if rest, ours := strings.CutPrefix(line, j.name); ours {
			if m := placeLine.FindStringSubmatch(rest); m != nil {
				if p, n := j.from(m[1]); p != nil {
					in, line = p, fmt.Sprintf("%s:%d%s", p.File, n, m[2])
				}
			}
		} else if m := snippetLine.FindStringSubmatch(line); m != nil && in != nil {
			p, n := j.from(strings.TrimSpace(m[2]))
			if p != in {
				continue // the line above belongs to another file, or to none
			}
			line = fmt.Sprintf("%s%*d%s", m[1], len(m[2]), n, m[3])
		}
		out = append(out, line)
	}
	told := *e
	told.Text = strings.Join(out, "\n")
	return &told
}

// from finds the document and the line of its file for a line of the joint.
func (j *joint) from(number string) (*excerpt, int) {
	n, _ := strconv.Atoi(number)
	for i := range j.parts {
		if p := &j.parts[i]; n >= p.at && n < p.at+p.n {
			return p, p.line + n - p.at
		}
	}
	return nil, 0
}
