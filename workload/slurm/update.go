package slurm

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/sluice-project/sluice/workload"
)

// Update holds the changes of one scontrol update. A nil field stays unchanged.
type Update struct {
	Jobs    string // Jobs is the list of ids as typed.
	Named   string // Named selects jobs by name instead.
	Name    *string
	Account *string
	// Time is the new limit, 0 for none, or, with By, what is added to the old one.
	Time     *time.Duration
	By       bool
	Priority *workload.Priority
	Hold     bool
	Begin    *time.Time
	Deadline *time.Time
	// Throttle is the %N of an array; 0 means no limit.
	Throttle       *int
	Nodes, PerNode *int
	// These four fields hold Dependency, and mean the same as in Job.
	After        *[]workload.After
	Like         []int
	Singleton    bool
	SingletonWay int
	Env          map[string]string // An empty value removes the variable.
	Notes        []string          // Notes warn of changes that do less than under Slurm.
}

// updates maps the lower-case field names of scontrol update to their setters.
var updates = map[string]func(u *Update, value string, now time.Time) error{
	"jobid": func(u *Update, v string, _ time.Time) error { u.Jobs = v; return nil },
	"job":   func(u *Update, v string, _ time.Time) error { u.Jobs = v; return nil },
	"jobname": func(u *Update, v string, _ time.Time) error {
		if v == "" {
			return fmt.Errorf("is empty")
		}
		name := plain(v)
		u.Name, u.Env["SLURM_JOB_NAME"] = &name, v
		return nil
	},
	"timelimit": (*Update).setTimeLimit,
	"priority": func(u *Update, v string, _ time.Time) error {
		p := workload.Priority(strings.ToLower(v))
		switch {
		case v == "0":
			u.Hold = true
		case p == workload.Low, p == workload.Normal, p == workload.High:
			u.Priority, u.Env["SLURM_JOB_QOS"] = &p, string(p)
		default:
			return fmt.Errorf("%q is not 0 (hold), low, normal or high: jobs are ordered by what they are worth, not by a number", v)
		}
		return nil
	},
	"nice": func(u *Update, v string, _ time.Time) error {
		n, err := strconv.Atoi(cmp.Or(v, "100"))
		if err != nil {
			return fmt.Errorf("%q is not a number", v)
		}
		p := workload.Normal
		if n > 0 {
			p = workload.Low
		} else if n < 0 {
			p = workload.High
		}
		u.Priority, u.Env["SLURM_JOB_QOS"] = &p, string(p)
		return nil
	},
	"qos": func(u *Update, v string, _ time.Time) error {
		u.Env["SLURM_JOB_QOS"] = v
		switch p := workload.Priority(v); p {
		case workload.Low, workload.Normal, workload.High:
			u.Priority = &p
		default:
			u.Notes = append(u.Notes, "QOS is noted and has no effect: only low, normal and high have a meaning, as the job's priority")
		}
		return nil
	},
	"partition": func(u *Update, v string, _ time.Time) error {
		u.Env["SLURM_JOB_PARTITION"] = v
		u.Notes = append(u.Notes, "Partition is noted and has no effect: there is one queue")
		return nil
	},
	"comment": func(u *Update, v string, _ time.Time) error { u.Env["SLURM_JOB_COMMENT"] = v; return nil },
	"account": func(u *Update, v string, _ time.Time) error {
		if !workload.ValidName(v) {
			return fmt.Errorf("%q cannot name a tenant", v)
		}
		u.Account, u.Env["SLURM_JOB_ACCOUNT"] = &v, v
		return nil
	},
	"dependency": func(u *Update, v string, _ time.Time) error {
		d, err := parseDependency(v)
		if err != nil {
			return err
		}
		u.After, u.Like, u.Singleton, u.SingletonWay, u.Env["SLURM_JOB_DEPENDENCY"] = &d.after, d.sameIndex, d.singletonWay != noWay, max(d.singletonWay, 0), v
		return nil
	},
	"arraytaskthrottle": func(u *Update, v string, _ time.Time) error { return number(&u.Throttle, v, 0) },
	"starttime":         func(u *Update, v string, now time.Time) error { return instant(&u.Begin, v, now) },
	"deadline":          func(u *Update, v string, now time.Time) error { return instant(&u.Deadline, v, now) },
	"numnodes": func(u *Update, v string, _ time.Time) error {
		least, _, _ := strings.Cut(v, "-")
		return number(&u.Nodes, least, 1)
	},
	"trespernode": func(u *Update, v string, _ time.Time) error {
		kind, rest, _ := strings.Cut(strings.TrimPrefix(strings.TrimPrefix(v, "gres/"), "gres:"), ":")
		if kind != "gpu" || strings.Contains(rest, ":") {
			return fmt.Errorf("%q is not gpu:N", v)
		}
		return number(&u.PerNode, rest, 1)
	},
	"requeue": func(u *Update, v string, _ time.Time) error {
		switch v {
		case "0":
			u.Env[VarNoRequeue] = "1"
		case "1":
			u.Env[VarNoRequeue] = ""
		default:
			return fmt.Errorf("%q is not 0 or 1", v)
		}
		return nil
	},
}

// updateAlias maps alternative field names to those of updates.
var updateAlias = map[string]string{"name": "jobname", "eligibletime": "starttime", "minnodes": "numnodes", "reqnodes": "numnodes", "gres": "trespernode"}

// Updatable are the fields that can be changed, as people write them.
var Updatable = []string{"JobName", "TimeLimit", "Priority", "Nice", "QOS", "Partition", "Account", "Comment", "Dependency", "ArrayTaskThrottle", "StartTime", "Deadline", "NumNodes", "TresPerNode", "Requeue"}

// ParseUpdate parses the arguments of scontrol update, such as JobId=12 TimeLimit=2:00:00. It reads
// all of them before anything is changed.
func ParseUpdate(words []string, now time.Time) (Update, error) {
	u := Update{Env: map[string]string{}}
	if len(words) > 1 && (strings.EqualFold(words[0], "job") || strings.EqualFold(words[0], "jobid")) && !strings.Contains(words[1], "=") {
		words = append([]string{"JobId=" + words[1]}, words[2:]...)
	}
	named := slices.ContainsFunc(words, func(w string) bool {
		key, _, _ := strings.Cut(strings.ToLower(w), "=")
		return key == "jobid" || key == "job"
	})
	fields := 0
	for _, w := range words {
		key, value, given := strings.Cut(w, "=")
		if !given && !strings.EqualFold(key, "nice") {
			return u, workload.Errorf(workload.Invalid, "scontrol update: %q is not FIELD=VALUE", w).Hint("scontrol update JobId=JOB TimeLimit=2:00:00")
		}
		name := strings.ToLower(strings.TrimRight(key, "+-"))
		if full, other := updateAlias[name]; other {
			name = full
		}
		if name == "jobname" && !named { // Without an id, the name selects the jobs.
			u.Named, named = value, true
			continue
		}
		set, known := updates[name]
		if sign := key[len(strings.TrimRight(key, "+-")):]; sign != "" {
			if known = known && name == "timelimit" && len(sign) == 1; known {
				value = sign + value
			}
		}
		if !known {
			return u, workload.Errorf(workload.Invalid, "scontrol update: %s cannot be changed here; nothing was changed", key).Hint("%s", "these fields can be changed: "+strings.Join(Updatable, ", "))
		}
		if err := set(&u, value, now); err != nil {
			return u, workload.Errorf(workload.Invalid, "scontrol update: %s: %v; nothing was changed", key, err)
		}
		if name != "jobid" && name != "job" {
			fields++
		}
	}
	switch {
	case u.Jobs == "" && u.Named == "":
		return u, workload.Errorf(workload.Invalid, "scontrol update: no job specified").Hint("scontrol update JobId=JOB TimeLimit=2:00:00")
	case fields == 0:
		return u, workload.Errorf(workload.Invalid, "scontrol update: no field to change was specified").Hint("%s", "these fields can be changed: "+strings.Join(Updatable, ", "))
	}
	return u, nil
}

// setTimeLimit parses a limit, or a difference with a leading + or -, as in TimeLimit+=30.
func (u *Update) setTimeLimit(v string, _ time.Time) error {
	bare := strings.TrimLeft(v, "+-")
	if v == "-1" {
		bare = v
	}
	d, err := parseTime(bare)
	if err != nil {
		return err
	}
	if u.By = bare != v; u.By && v[0] == '-' {
		d = -d
	}
	u.Time = &d
	return nil
}

func number(to **int, v string, least int) error {
	n, err := strconv.ParseInt(v, 10, 31)
	if err != nil || int(n) < least {
		return fmt.Errorf("%q is not a number of at least %d", v, least)
	}
	i := int(n)
	*to = &i
	return nil
}

func instant(to **time.Time, v string, now time.Time) error {
	at, err := parseBegin(v, now)
	if err == nil {
		*to = &at
	}
	return err
}
