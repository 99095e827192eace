package slurm

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/workload"
)

func TestParseUpdate(t *testing.T) {
	now := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	show := func(u Update) string {
		text := u.Jobs + u.Named
		if u.Name != nil {
			text += " name=" + *u.Name
		}
		if u.Time != nil {
			text += fmt.Sprintf(" time=%s by=%t", *u.Time, u.By)
		}
		if u.Priority != nil {
			text += " priority=" + string(*u.Priority)
		}
		if u.After != nil {
			text += fmt.Sprintf(" after=%v", *u.After)
		}
		if u.Begin != nil {
			text += " begin=" + u.Begin.Format("15:04")
		}
		for name, n := range map[string]*int{"throttle": u.Throttle, "nodes": u.Nodes, "each": u.PerNode} { // at most one is set
			if n != nil {
				text += fmt.Sprintf(" %s=%d", name, *n)
			}
		}
		if u.Hold {
			text += " hold"
		}
		return text
	}
	for typed, want := range map[string]string{
		"JobId=12 TimeLimit=2:00:00":                 "12 time=2h0m0s by=false",
		"jobid=12_[1-3] timelimit=UNLIMITED":         "12_[1-3] time=0s by=false",
		"job 12 TimeLimit+=30":                       "12 time=30m0s by=true",
		"JobId=12 TimeLimit=-1-00":                   "12 time=-24h0m0s by=true",
		"JobId=12 Nice=100":                          "12 priority=low",
		"JobId=12 Nice=-5":                           "12 priority=high",
		"JobId=12 Nice":                              "12 priority=low",
		"JobId=12 Priority=0":                        "12 hold",
		"JobId=12 JobName=My_Run":                    "12 name=my-run",
		"JobName=train QOS=high":                     "train priority=high",
		"JobId=12 Dependency=afterok:7":              "12 after=[{7 success 0s false 0}]",
		"JobId=12 Dependency=":                       "12 after=[]",
		"JobId=12 ArrayTaskThrottle=4":               "12 throttle=4",
		"JobId=12 StartTime=now+1hour":               "12 begin=13:00",
		"JobId=12 NumNodes=2-4":                      "12 nodes=2",
		"JobId=12 Gres=gpu:4":                        "12 each=4",
		"JobId=12 Partition=gpu Comment=x Requeue=0": "12",
	} {
		u, err := ParseUpdate(strings.Fields(typed), now)
		if got := show(u); err != nil || got != want {
			t.Errorf("%s: %s (%v), want %s", typed, got, err, want)
		}
	}
	for typed, want := range map[string]string{
		"TimeLimit=5":                      "no job specified",
		"JobId=12":                         "no field to change",
		"JobId=12 TimeLimit=soon":          "TimeLimit: \"soon\" is not a time",
		"JobId=12 Priority=4000":           "is not 0 (hold), low, normal or high",
		"JobId=12 ReqNodeList=n1":          "ReqNodeList cannot be changed here; nothing was",
		"JobId=12 TimeLimit=5 Features=a":  "Features cannot be changed here",
		"JobId=12 TimeLimit":               "is not FIELD=VALUE",
		"JobId=12 Comment+=x":              "Comment+ cannot be changed",
		"JobId=12 Dependency=afterok:7+5":  "minutes count from a start",
		"JobId=12 ArrayTaskThrottle=-1":    "is not a number of at least 0",
		"JobId=12 Account=Not_A_Tenant":    "cannot name a tenant",
		"JobId=12 TresPerNode=gpu:a100:12": "is not gpu:N",
	} {
		if _, err := ParseUpdate(strings.Fields(typed), now); err == nil || !strings.Contains(err.Error(), want) || workload.KindOf(err) != workload.Invalid {
			t.Errorf("%s: %v, want %q", typed, err, want)
		}
	}
}

// FuzzParseUpdate checks that any input is parsed or refused, and that a parsed update names jobs.
func FuzzParseUpdate(f *testing.F) {
	f.Add("JobId=12 TimeLimit+=2:00:00 Dependency=afterok:7?after:8+5")
	f.Add("Job 3_[1-4%2] Nice ArrayTaskThrottle=0")
	f.Fuzz(func(t *testing.T, typed string) {
		u, err := ParseUpdate(strings.Fields(typed), time.Unix(1_700_000_000, 0))
		if err == nil && u.Jobs == "" && u.Named == "" {
			t.Errorf("%q names no job", typed)
		}
	})
}
