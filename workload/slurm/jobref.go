package slurm

import (
	"slices"
	"strconv"
	"strings"
)

// JobRef is a reference to jobs, as people and squeue write it: 12 for a job or a whole array, 12_3
// for one index, 12_* and 12_[1,4-6%2] for several, and 12+1 for a part of a heterogeneous job.
type JobRef struct {
	Text       string
	job        string
	partNumber int  // This counts from 1; 0 means all parts.
	hasIndices bool // If set, only the indices in spans are meant.
	spans      []span
}

// JobRefs parses a comma-separated list. An invalid item yields a reference that matches no job.
func JobRefs(list string) []JobRef {
	var out []JobRef
	start, inside := 0, false // Inside brackets, a comma separates indices.
	for i := range len(list) + 1 {
		switch {
		case i < len(list) && (list[i] == '[' || list[i] == ']'):
			inside = list[i] == '['
		case i == len(list) || (list[i] == ',' && !inside):
			if text := strings.TrimSpace(list[start:i]); text != "" {
				out = append(out, parseRef(text))
			}
			start = i + 1
		}
	}
	return out
}

func parseRef(text string) JobRef {
	r := JobRef{Text: text}
	bare, _, _ := strings.Cut(text, ".") // A step refers to its job.
	bare, unit, parted := strings.Cut(bare, "+")
	if parted {
		n, err := strconv.ParseUint(unit, 10, 16)
		if err != nil {
			return r
		}
		r.partNumber = int(n) + 1
	}
	id, indices, some := strings.Cut(bare, "_")
	if _, err := strconv.ParseUint(id, 10, 64); err != nil {
		return r
	}
	if !some || indices == "*" {
		r.job = id
		return r
	}
	if list, open := strings.CutPrefix(indices, "["); open {
		if indices, open = strings.CutSuffix(list, "]"); !open {
			return r
		}
	}
	indices, _, _ = strings.Cut(indices, "%") // The throttle selects no index.
	for part := range strings.SplitSeq(indices, ",") {
		s, why := parseSpan(part)
		if why != "" {
			return r
		}
		r.spans = append(r.spans, s)
	}
	r.job, r.hasIndices = id, true
	return r
}

// Job returns the id before the indices, or "" if the reference is invalid.
func (r JobRef) Job() string { return r.job }

// Ranges returns how many indices and ranges of indices the reference lists.
func (r JobRef) Ranges() int { return len(r.spans) }

// Part returns the part of a heterogeneous job that is named, from 0, or -1 for all parts.
func (r JobRef) Part() int { return r.partNumber - 1 }

// Whole returns the reference without its part, since a part is not a job of its own.
func (r JobRef) Whole() string {
	job, _, _ := strings.Cut(r.Text, "+")
	return job
}

// Step returns the step that is named, such as 0 or batch, or "" for the whole job.
func (r JobRef) Step() string {
	_, step, _ := strings.Cut(r.Text, ".")
	return step
}

// Matches reports whether the reference matches a job, either by its own id or by its array's id, with
// or without the index. An array's id is that of its first job. Outside an array, array and index are
// empty.
func (r JobRef) Matches(id, array, index string) bool {
	if !r.hasIndices {
		return r.job != "" && (r.job == id || r.job == array)
	}
	i, err := strconv.ParseUint(index, 10, 31)
	return err == nil && r.job == array && slices.ContainsFunc(r.spans, func(s span) bool { return i >= s.from && i <= s.to && (i-s.from)%s.step == 0 })
}
