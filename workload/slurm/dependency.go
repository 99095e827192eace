package slurm

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/sluice-project/sluice/workload"
)

// dependency is a parsed --dependency. Under the conditions listed in sameIndex, each index of an
// array waits for the same index of the other array.
type dependency struct {
	after        []workload.After
	sameIndex    []int // These are positions in after.
	singletonWay int   // This is the After.Way of singleton, or noWay if it is not given.
}

const noWay = -1

// conditions are the types of --dependency that name jobs.
var conditions = map[string]string{
	"after": workload.OnStart, "afterany": workload.OnEnd, "afterok": workload.OnSuccess, "aftercorr": workload.OnSuccess, "afternotok": workload.OnFailure,
}

// parseDependency parses TYPE:JOB[:JOB...][,TYPE:JOB...], where all must hold, or the same with ?,
// where one is enough. JOB may be an array's id, JOB_INDEX or JOB_[INDICES]; the caller resolves these
// to job ids.
func parseDependency(s string) (dependency, error) {
	d := dependency{singletonWay: noWay}
	if s = strings.TrimSpace(s); s == "" || s == "0" { // A script that chains jobs passes this for the first.
		return d, nil
	}
	parts, any, err := splitDependency(s)
	if err != nil {
		return d, err
	}
	way := 0
	for _, part := range parts {
		kind, list, named := strings.Cut(part, ":")
		kind = strings.ToLower(kind)
		if kind == "singleton" && !named {
			d.singletonWay = way
		} else {
			if kind != "" && kind[0] >= '0' && kind[0] <= '9' {
				kind, list, named = "afterany", part, true
			}
			on, known := conditions[kind]
			switch {
			case !known:
				return d, fmt.Errorf("%q is not supported: use after, afterany, afternotok, afterok or aftercorr with :JOB, or singleton", kind)
			case !named || list == "":
				return d, fmt.Errorf("%q names no job", part)
			}
			for job := range strings.SplitSeq(list, ":") {
				a, err := parseCondition(part, job, on)
				if err != nil {
					return d, err
				}
				if kind == "aftercorr" {
					d.sameIndex = append(d.sameIndex, len(d.after))
				}
				if any {
					a.Way = way
					way++
				}
				d.after = append(d.after, a)
			}
			continue
		}
		if any {
			way++
		}
	}
	return d, nil
}

// splitDependency takes a list apart at its commas, or at its question marks.
func splitDependency(s string) (parts []string, any bool, err error) {
	start, inside, all := 0, false, false
	for i := range len(s) + 1 {
		switch {
		case i < len(s) && (s[i] == '[' || s[i] == ']'):
			inside = s[i] == '['
		case i == len(s) || (!inside && (s[i] == ',' || s[i] == '?')):
			parts = append(parts, strings.TrimSpace(s[start:i]))
			start = i + 1
			any, all = any || (i < len(s) && s[i] == '?'), all || (i < len(s) && s[i] == ',')
		}
	}
	if any && all {
		return nil, false, fmt.Errorf("%q joins by , (all must hold) and by ? (one is enough): only one of them can be used", s)
	}
	return parts, any, nil
}

// parseCondition reads JOB and JOB+MINUTES.
func parseCondition(part, text, on string) (workload.After, error) {
	id, delay, delayed := strings.Cut(text, "+")
	a := workload.After{Job: id, On: on}
	if delayed {
		n, err := strconv.ParseUint(delay, 10, 31)
		switch {
		case on != workload.OnStart:
			return a, fmt.Errorf("%q: minutes count from a start: after:JOB+MINUTES", part)
		case err != nil || n == 0 || time.Duration(n)*time.Minute > workload.MaxDelay:
			return a, fmt.Errorf("%q: +%s is not a number of minutes within a year", part, delay)
		}
		a.Delay = time.Duration(n) * time.Minute
	}
	if r := parseRef(id); r.job == "" || strings.Trim(r.job, "0") == "" || strings.Contains(id, ".") {
		return a, fmt.Errorf("%q is not a job id", id)
	}
	return a, nil
}
