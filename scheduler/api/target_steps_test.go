package api

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
)

func TestATargetSaysWhereItStandsInItsSchedule(t *testing.T) {
	f, op := working(t)
	f.must(state.Command{Raise: &state.SchemaRaised{To: state.SchemaVersion}})
	day := func(n int) string { return time.UnixMilli(int64(start)).UTC().AddDate(0, 0, n).Format(time.DateOnly) }
	f.apply(fmt.Sprintf(`{kind: Target, name: ai, scope: {site: hall-1}, measure: devices, use: training, min: 10%%, from: %s,
  schedule: [{from: %s, min: 20%%}, {from: %s, min: 30%%}]}
---
{kind: Tenant, name: ai, schedule: [{from: %s, guarantee: 1 GPU}]}`, day(10), day(20), day(40), day(30)))
	steps := []string{"Target/ai " + day(20), "Tenant/ai " + day(30), "Target/ai " + day(40)}

	for _, c := range []struct {
		day   int
		steps []string
		next  string
		terms string // These are the minimum in force, and the days of the steps that the terms still have.
	}{
		{5, steps, day(10), ""},
		{15, steps, day(20), ""},
		{25, steps[1:], day(40), "20% [" + day(40) + "]"},
		{45, nil, "", "30% []"},
	} {
		f.advance(start.Add(time.Duration(c.day) * 24 * time.Hour).Sub(f.now))
		m, err := op.ListTargets(t.Context(), &sluicev1.ListTargetsRequest{})
		expect.NoError(t, err)
		var listed []string
		for _, step := range m.GetSteps() {
			listed = append(listed, step.GetKind()+"/"+step.GetName()+" "+step.GetDate())
		}
		when, target := fmt.Sprint("on day ", c.day), m.GetTargets()[0]
		expect.Equal(t, when+": the coming steps", listed, c.steps)
		expect.Equal(t, when+": the target's next step", target.GetNext().GetDate(), c.next)
		var terms strings.Builder
		if text := target.GetTermsYaml(); text != "" {
			docs, err := config.Parse("terms.yaml", []byte(text))
			expect.NoError(t, err)
			fmt.Fprint(&terms, docs[0].Target.Min.String(), " ", docs[0].StepDays())
		}
		expect.Equal(t, when+": the terms", terms.String(), c.terms)
	}
}
