package api

import (
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/report/uptime"
)

func TestEachStepOfATrendComesFromTheServerThatSawMostOfIt(t *testing.T) {
	const minute = 60_000
	point := func(at, observed int64) *sluicev1.TrendPoint {
		return &sluicev1.TrendPoint{AtMs: at, ObservedMs: observed}
	}
	gap := func(from, until int64) *sluicev1.TrendGap {
		return &sluicev1.TrendGap{FromMs: from * minute, UntilMs: until * minute}
	}
	event := func(kind uptime.EntryKind, from, until int64) *sluicev1.TrendEvent {
		return &sluicev1.TrendEvent{Kind: string(kind), SinceMs: from * minute, UntilMs: until * minute}
	}
	withLoad := &sluicev1.TrendPoint{AtMs: 3, ObservedMs: 1, Load: new(1.0)}
	own := &sluicev1.Trend{StepMs: 1, Points: []*sluicev1.TrendPoint{point(1, 5), point(2, 1), withLoad}, Gaps: []*sluicev1.TrendGap{gap(1, 3)}}
	fullest := &sluicev1.Trend{StepMs: 1, Points: []*sluicev1.TrendPoint{point(1, 2), point(2, 5), point(3, 5)}, MoreEvents: true,
		Gaps:   []*sluicev1.TrendGap{gap(0, 2), gap(5, 6)},
		Events: []*sluicev1.TrendEvent{event(uptime.EntryGap, 0, 2), event(uptime.EntryGap, 5, 6), event(uptime.EntryBoot, 5, 6)}}
	otherStep := &sluicev1.Trend{StepMs: 2, Points: []*sluicev1.TrendPoint{point(4, 1)}, Gaps: []*sluicev1.TrendGap{gap(0, 9)}}
	want := &sluicev1.Trend{StepMs: 1, Points: []*sluicev1.TrendPoint{point(1, 5), point(2, 5), withLoad}, MoreEvents: true,
		Gaps: []*sluicev1.TrendGap{gap(1, 2)}, Events: []*sluicev1.TrendEvent{event(uptime.EntryGap, 0, 2), event(uptime.EntryBoot, 5, 6)}}
	wantMessage(t, "the trend", mergeSeries([]*sluicev1.Trend{own, fullest, otherStep, {StepMs: 1}}), want)
}

func wantMessage(t *testing.T, what string, got, want proto.Message) {
	t.Helper()
	if !proto.Equal(got, want) {
		t.Errorf("%s: got %v, want %v", what, got, want)
	}
}
