package state

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/sluice-project/sluice/workload"
)

// Save writes the whole state. Equal states give equal bytes, the same as encoding/json would write, except
// for jobs that share a document. It streams tables entry by entry, because encoding/json would hold
// several copies of the output.
func (s *State) Save(w io.Writer) error {
	out := bufio.NewWriterSize(w, 64<<10)
	v := reflect.ValueOf(s).Elem()
	next := "{"
	for i := range v.NumField() {
		name, options := savedName(v.Type().Field(i))
		if name == "" || (strings.Contains(options, "omitempty") && isEmpty(v.Field(i))) || (strings.Contains(options, "omitzero") && v.Field(i).IsZero()) {
			continue
		}
		fmt.Fprintf(out, "%s%q:", next, name)
		next = ","
		var err error
		if name == jobsName && s.Jobs != nil {
			err = s.Jobs.streamAs(out, s.jobSaver())
		} else {
			err = writeJSON(out, v.Field(i).Interface())
		}
		if err != nil {
			return err
		}
	}
	out.WriteString("}\n")
	return out.Flush() // Flush returns the first error of any write.
}

// jobsName is the name of State.Jobs in a snapshot.
const jobsName = "jobs"

// savedName returns a field's name in a snapshot, or "" if it has none, and the options of its tag.
func savedName(f reflect.StructField) (name, options string) {
	name, options, _ = strings.Cut(f.Tag.Get("json"), ",")
	if !f.IsExported() || name == "-" {
		return "", ""
	}
	return name, options
}

// savedJob is a job in a snapshot.
type savedJob struct {
	Job
	// Like names an older job with the same bulk. The spec is then written without it.
	Like workload.JobID `json:"like,omitempty"`
}

// jobSaver returns the function that gives a job its form in a snapshot. Content decides which jobs share a
// bulk, so that every server writes the same. Older servers expect each job whole.
func (s *State) jobSaver() func(*Job) any {
	if !s.Has(FeatureCompactJobs) {
		return func(j *Job) any {
			whole := *j
			whole.Spec, whole.Task = j.WholeSpec(), workload.Task{}
			return &whole
		}
	}
	like, newest := map[workload.JobID]workload.JobID{}, map[family]*Job{}
	for _, id := range s.JobIDs() {
		j := s.Jobs.Ref(id)
		f := j.family()
		if f == (family{}) {
			continue
		}
		if before := newest[f]; before != nil && sameBulk(before.Spec.Bulk(), j.Spec.Bulk()) {
			like[id] = before.ID
		}
		newest[f] = j
	}
	return func(j *Job) any {
		if like[j.ID] == 0 {
			return j
		}
		short := savedJob{Job: *j, Like: like[j.ID]}
		short.Spec = j.Spec.WithBulk(workload.Bulk{})
		return &short
	}
}

func writeJSON(out *bufio.Writer, value any) error {
	if t, ok := value.(interface{ stream(*bufio.Writer) error }); ok && !reflect.ValueOf(value).IsNil() {
		return t.stream(out)
	}
	raw, err := json.Marshal(value)
	if err != nil {
		return err
	}
	_, err = out.Write(raw)
	return err
}

// stream writes the same bytes as MarshalJSON, which sorts keys as text even if they are numbers.
func (t *Table[K, V]) stream(out *bufio.Writer) error {
	return t.streamAs(out, func(v *V) any { return v })
}

// streamAs writes each value in the form that a function gives it.
func (t *Table[K, V]) streamAs(out *bufio.Writer, form func(*V) any) error {
	type entry struct {
		text string
		key  K
	}
	entries := make([]entry, 0, t.Len())
	for k := range t.Keys() {
		text := ""
		if v := reflect.ValueOf(k); v.Kind() == reflect.String {
			text = v.String()
		} else {
			text = strconv.FormatUint(v.Uint(), 10)
		}
		entries = append(entries, entry{text, k})
	}
	slices.SortFunc(entries, func(a, b entry) int { return strings.Compare(a.text, b.text) })
	next := byte('{')
	for _, e := range entries {
		key, err := json.Marshal(e.text)
		if err != nil {
			return err
		}
		value, err := json.Marshal(form(t.Ref(e.key)))
		if err != nil {
			return err
		}
		out.WriteByte(next)
		out.Write(key)
		out.WriteByte(':')
		if _, err := out.Write(value); err != nil {
			return err
		}
		next = ','
	}
	if len(entries) == 0 {
		out.WriteByte('{')
	}
	return out.WriteByte('}')
}

// isEmpty reports whether omitempty omits a value.
func isEmpty(v reflect.Value) bool {
	switch v.Kind() {
	case reflect.Map, reflect.Slice, reflect.String:
		return v.Len() == 0
	case reflect.Struct:
		return false
	}
	return v.IsZero()
}
