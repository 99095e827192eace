package admission

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/slurm"
)

// limited gives the tenant red some limits.
func limited(limits config.TenantLimits) step {
	return func(s *scene) {
		red := config.Document{Kind: config.KindTenant, Name: "red", Tenant: &config.Tenant{Limits: &limits}}
		s.view.Policy = s.view.Policy.With(config.Edit{Put: &red})
	}
}

func TestTheLongestRunTimeBoundsSubmissionsAndExtensions(t *testing.T) {
	const refusal = "may run for at most 8 h"
	eightHours, long := limited(config.TenantLimits{MaxTime: 8 * time.Hour}), timeLimit(9*time.Hour)
	verdicts{
		"at the limit":                   {"", []step{eightHours, timeLimit(8 * time.Hour)}},
		"beyond it":                      {refusal, []step{eightHours, long}},
		"an operator's submission":       {refusal, []step{eightHours, long, operator}},
		"a service":                      {"", []step{eightHours, timeLimit(0), replica(workload.Replica{})}},
		"an extension":                   {refusal, []step{eightHours, active, long}},
		"an extension without end":       {refusal, []step{eightHours, active, timeLimit(0)}},
		"an operator's extension":        {"", []step{eightHours, active, long, operator}},
		"another change of an older job": {"", []step{eightHours, timeLimit(0), queued, bid(3)}},
		"a limit for an older job":       {"", []step{eightHours, timeLimit(0), active, long}},
		"a requeue of an older job":      {"", []step{eightHours, long, failed, requeue}},
		"a move from another tenant":     {refusal, []step{eightHours, tenant("blue"), long, queued, tenant("red")}},
	}.check(t)
}

func TestAJobBeyondItsUsersGPUsIsRefused(t *testing.T) {
	const refusal = "needs 2 GPUs, but tenant red allows each user 1"
	oneGPU := limited(config.TenantLimits{UserGPUs: 1})
	elastic := func(s *scene) { s.change.Spec.Gang.Elastic = &workload.Elastic{Min: 1, Max: 2, Step: 1} }
	verdicts{
		"at the limit":                   {"", []step{oneGPU}},
		"beyond it":                      {refusal, []step{oneGPU, gpus(2)}},
		"elastic":                        {"", []step{oneGPU, gpus(2), elastic}},
		"a service":                      {"", []step{oneGPU, gpus(2), replica(workload.Replica{})}},
		"a larger size":                  {refusal, []step{oneGPU, queued, gpus(2)}},
		"another change of an older job": {"", []step{oneGPU, gpus(2), queued, bid(3)}},
	}.check(t)
}

func TestANewJobGetsTheDefaultTime(t *testing.T) {
	for name, c := range map[string]struct {
		limits     config.TenantLimits
		asks, want time.Duration
	}{
		"no limits":         {config.TenantLimits{}, 0, 0},
		"a default":         {config.TenantLimits{DefaultTime: time.Hour, MaxTime: 8 * time.Hour}, 0, time.Hour},
		"only a maximum":    {config.TenantLimits{MaxTime: 8 * time.Hour}, 0, 8 * time.Hour},
		"a time of its own": {config.TenantLimits{DefaultTime: time.Hour}, 2 * time.Hour, 2 * time.Hour},
	} {
		s := newScene(t, limited(c.limits), timeLimit(c.asks), runs(workload.Run{Script: "true"}))
		spec, warnings := WithDefaultTime(s.view.Rules(), s.change.Spec)
		expect.Equal(t, name+": time limit", spec.Limits.Time, c.want)
		expect.Equal(t, name+": warns", len(warnings) > 0, c.asks != c.want)
		expect.Equal(t, name+": tells the script", spec.Run.Env[slurm.VarTimeLimit] != "", c.asks != c.want)
	}
}

func TestTheWarningOfADefaultTimeNamesOnlyALongerMaximum(t *testing.T) {
	const warning = "limits.time: the job ends after 1 h, the default of its tenant"
	for maximum, want := range map[time.Duration]string{time.Hour: warning, 8 * time.Hour: warning + "; you may ask for up to 8 h"} {
		s := newScene(t, limited(config.TenantLimits{DefaultTime: time.Hour, MaxTime: maximum}), timeLimit(0))
		_, warnings := WithDefaultTime(s.view.Rules(), s.change.Spec)
		expect.Equal(t, "warnings", warnings, []string{want})
	}
}
