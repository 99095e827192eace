package trends

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/report/incident"
	"github.com/sluice-project/sluice/scheduler/report/uptime"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func describeEntries(entries []uptime.Entry) (lines []string) {
	for _, e := range entries {
		lines = append(lines, strings.TrimSpace(fmt.Sprintf("%s%s %v %d %s. %s", e.Node, e.Place, e.Devices, e.Count, e.Title, e.Text)))
	}
	return lines
}

func TestATimelineTellsEachChangeOfUseOnce(t *testing.T) {
	f := newFleet(t, 1)
	r := f.start()
	f.run(t, r, sampleEvery)
	mining, parked := workload.Use{Kind: workload.Mining}, workload.Use{Kind: workload.Parked}
	for _, step := range []struct {
		use, assigned workload.Use
		reason        workload.Code
		want          string
	}{
		{mining, mining, workload.CodePrice, "Mining. No other use earns more."},
		{workload.Use{Kind: workload.Draining}, mining, workload.CodePrice, ""},
		{workload.Use{Kind: workload.Unknown}, mining, workload.CodePrice, ""},
		{mining, mining, workload.CodePrice, ""},
		{parked, parked, workload.CodeOverride, "Parked by manual override. A person set an override."},
		{workload.Use{Kind: workload.Training, Job: 7}, parked, workload.CodeOverride, "Job 7."},
		{workload.Use{Kind: workload.Foreign}, parked, workload.CodeOverride, "Used by another program."},
		{workload.Use{Kind: workload.Offline}, parked, workload.CodeOverride, "Missing."},
	} {
		f.now++
		for _, id := range []workload.DeviceID{"n1/1", "n1/0"} {
			f.edit(id, func(d *state.Device) {
				d.Use = step.use
				d.Since = f.now
				d.Assigned = step.assigned
				d.Reason = workload.Why(step.reason)
			})
		}
		got := strings.Join(describeEntries(r.changes(f.View(), f.now)), "\n")
		expect.Equal(t, "entry for "+step.use.String(), strings.TrimPrefix(got, "n1 [n1/0 n1/1] 1 "), step.want)
	}
}

func TestAFailureIsNamedByItsKindAndCountsSinceTheLastSample(t *testing.T) {
	f := newFleet(t, 1)
	r := f.start()
	f.run(t, r, sampleEvery)
	for _, step := range []struct {
		failure  state.Failure
		failures int
		want     string
	}{
		{state.Failure{Kind: state.EventStartFailed, At: noon + 1}, 1, "1 Miner failed to start"},
		{state.Failure{Kind: state.EventStartFailed, At: noon + 1}, 1, ""},
		{state.Failure{Kind: state.EventExited, At: noon + 2, Refused: workload.OrderRefused}, 4, "3 Device refused to mine"},
	} {
		f.edit("n1/0", func(d *state.Device) {
			d.Failed = &step.failure
			d.Failures = step.failures
		})
		got := ""
		for _, e := range r.changes(f.View(), f.now) {
			got += fmt.Sprint(e.Count, " ", e.Title)
		}
		expect.Equal(t, "entry", got, step.want)
	}
}

func TestAnIncidentEntersTheTimelinesOfWhatItConcerns(t *testing.T) {
	north := incident.Place{Site: "north"}
	for name, c := range map[string]struct {
		incident incident.Incident
		want     []string
	}{
		"devices": {incident.Incident{Devices: []workload.DeviceID{"n2/0", "n1/1"}, Scattered: []workload.DeviceID{"n1/0"}},
			[]string{"n1 [n1/0 n1/1] 1 Offline.", "n2 [n2/0] 1 Offline."}},
		"a node":      {incident.Incident{Node: "n1"}, []string{"n1 [] 1 Offline."}},
		"a site":      {incident.Incident{Place: north}, []string{"north [] 1 Offline."}},
		"a tenant":    {incident.Incident{Place: north, Tenant: "lab"}, nil},
		"the cluster": {incident.Incident{}, nil},
	} {
		c.incident.Kind = incident.NotHeard
		expect.Equal(t, name, describeEntries(incidentEntries(state.New(), c.incident, noon)), c.want)
	}
}

func TestAnIncidentOfHeatQuotesThePeakSinceTheDeviceBecameHot(t *testing.T) {
	f := newFleet(t, 1)
	r := f.start()
	f.run(t, r, sampleEvery)
	const limit = 85_000
	measure := func(temperatures ...int64) {
		for _, milliC := range temperatures {
			r.notePeak(f.state.Devices.Ref("n1/0"), &workload.Sample{MilliC: milliC, HeatLimits: workload.HeatLimits{Core: limit}})
		}
	}
	texts := func(kind incident.Kind, log state.Incident) (texts []string) {
		list := []incident.Incident{{Key: string(kind), Kind: kind, Devices: []workload.DeviceID{"n1/0"}, Text: "It is hot.", Log: log}}
		list, entries, err := r.withPeaks(t.Context(), f.store(t), f.View(), list, f.now)
		expect.NoError(t, errors.Join(err, f.store(t).AddEntries(t.Context(), entries)))
		for _, e := range entries {
			texts = append(texts, e.Text)
		}
		return append(texts, list[0].Text)
	}
	logged := state.Incident{Key: "hot", Since: f.now}
	measure(99_000, limit-1, limit) // The first heat has not lasted.
	f.edit("n1/0", func(d *state.Device) { d.SetCondition(workload.FaultHotCore, "") })
	measure(limit - 1)
	withPeak := []string{"It is hot; peak 85 °C", "It is hot; peak 85 °C"}
	for _, kind := range []incident.Kind{incident.Hot, incident.Degraded, incident.Failing} {
		expect.Equal(t, "entry and incident of the kind "+string(kind), texts(kind, logged), withPeak)
	}
	expect.Equal(t, "another kind", texts(incident.NotHeard, logged), []string{"It is hot.", "It is hot."})
	expect.Equal(t, "not logged", texts(incident.Hot, state.Incident{}), []string{"It is hot."})
	expect.Equal(t, "logged later", texts(incident.Hot, state.Incident{Key: "hot", Since: f.now + 1}), []string{"It is hot."})
	r = f.start()
	expect.Equal(t, "after a restart", texts(incident.Hot, logged), withPeak)
}

func TestASilentNodeHasAGapSinceItsDevicesBecameUnknown(t *testing.T) {
	f := newFleet(t, 3)
	f.state.Nodes.Put("empty", state.Node{ID: "empty", Silent: true})
	for _, id := range []workload.NodeID{"n1", "n2"} {
		n := f.state.Nodes.At(id)
		n.Silent = true
		f.state.Nodes.Put(id, n)
	}
	for _, id := range []workload.DeviceID{"n1/0", "n3/0"} {
		f.edit(id, func(d *state.Device) {
			d.Use.Kind = workload.Unknown
			d.Since = noon
		})
	}
	expect.Equal(t, "entries", offlineEntries(f.View(), noon+1),
		[]uptime.Entry{{Span: uptime.Span{From: noon, Until: noon + 1}, Kind: uptime.EntryGap, Key: keyAt(noon), Node: "n1", Count: 1}})
}
