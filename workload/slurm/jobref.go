package slurm

import (
	"slices"
	"strconv"
	"strings"
)

// JobRef is what people and squeue write for jobs: 12 for a job or a whole array,
// 12_3 for one index, 12_* and 12_[1,4-6%2] for several, 12+1 for one of unlike parts.
type JobRef struct {
	Text string
	job  string
	unit int    // the part from 1; 0 = all
	some bool   // only the indices of spans
	part []span // in which
}

// JobRefs reads a list with commas. What is no reference names no job.
func JobRefs(list string) []JobRef {
	var out []JobRef
	start, inside := 0, false // brackets, where a comma stands between indices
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
	bare, _, _ := strings.Cut(text, ".") // a step is its job
	bare, unit, parted := strings.Cut(bare, "+")
	if parted {
		n, err := strconv.ParseUint(unit, 10, 16)
		if err != nil {
			return r
		}
		r.unit = int(n) + 1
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
	indices, _, _ = strings.Cut(indices, "%") // how many may run at once names none
	for part := range strings.SplitSeq(indices, ",") {
		s, why := parseSpan(part)
		if why != "" {
			return r
		}
		r.part = append(r.part, s)
	}
	r.job, r.some = id, true
	return r
}

// Job is the id before the indices; "" where the text is no reference.
func (r JobRef) Job() string { return r.job }

// Part is which of a job's unlike parts it names, from 0; -1 for all of them.
func (r JobRef) Part() int { return r.unit - 1 }

// Whole names the same without its part, which is no job of its own.
func (r JobRef) Whole() string {
	job, _, _ := strings.Cut(r.Text, "+")
	return job
}

// Step is what stands behind the job: 0 or batch; "" for all of it.
func (r JobRef) Step() string {
	_, step, _ := strings.Cut(r.Text, ".")
	return step
}

// Names reports whether it names a job: by the job's own id, or by the id of its array,
// which is that of the array's first job, with its index or without. Outside an array
// both are empty.
func (r JobRef) Names(id, array, index string) bool {
	if !r.some {
		return r.job != "" && (r.job == id || r.job == array)
	}
	i, err := strconv.ParseUint(index, 10, 31)
	return err == nil && r.job == array && slices.ContainsFunc(r.part, func(s span) bool { return i >= s.from && i <= s.to && (i-s.from)%s.step == 0 })
}
