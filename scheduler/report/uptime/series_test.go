package uptime

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// same compares readings by their text, because an unknown figure does not equal itself.
func same(t *testing.T, what string, got, want any) {
	t.Helper()
	expect.Equal(t, what, fmt.Sprint(got), fmt.Sprint(want))
}

func TestSubjectsDifferByKindAndName(t *testing.T) {
	subjects := []Subject{OfDevice("1"), OfNode("1"), OfJob(1), OfService("1"), OfNode("2")}
	expect.Equal(t, "distinct subjects", len(slices.Compact(slices.Sorted(slices.Values(subjects)))), len(subjects))
}

func TestAKnownFigureIsHigherThanAnUnknownOne(t *testing.T) {
	same(t, "the higher ones", []float32{Higher(1, 2), Higher(2, 1), Higher(Unknown, -1), Higher(-1, Unknown)}, []float32{2, 2, -1, -1})
}

func TestASumOfReadingsWeighsEachKnownMeanByItsTime(t *testing.T) {
	first := Reading{Observed: 3, Means: Values{10, Unknown, 7, Unknown}, Peak: 70, Revenue: 1, Energy: 2}
	second := Reading{Observed: 1, Means: Values{50, 5, Unknown, Unknown}, Peak: 80, Revenue: 10, Energy: 20}
	same(t, "the sum", first.Plus(second), Reading{Observed: 4, Means: Values{20, 5, 7, Unknown}, Peak: 80, Revenue: 11, Energy: 22})
	same(t, "the sum with no reading", Reading{}.Plus(second), second)
}

func TestTheFullerReadingTakesOnlyWhatItLacksFromTheOther(t *testing.T) {
	long := Reading{Observed: 3, Means: Values{10, Unknown, 7, Unknown}, Peak: 70, Revenue: 1}
	short := Reading{Observed: 1, Means: Values{50, 5, Unknown, Unknown}, Peak: 80, Revenue: 10}
	want := Reading{Observed: 3, Means: Values{10, 5, 7, Unknown}, Peak: 80, Revenue: 1}
	same(t, "the longer first", long.Fuller(short), want)
	same(t, "the shorter first", short.Fuller(long), want)
	short.Observed = long.Observed
	same(t, "equally long", long.Fuller(short), want)
	same(t, "with no reading", long.Fuller(Reading{}), long)
	money := Unobserved
	money.Revenue = 5
	same(t, "no reading with mere money", Reading{}.Fuller(money), money)
}

func TestASeriesSumsTheReadingsOfEachStep(t *testing.T) {
	series, r := Series{}, Reading{Observed: 1}
	for _, at := range []workload.Instant{workload.HourMillis, 0, workload.HourMillis - 1} {
		series.Add(at, time.Hour, r)
	}
	expect.Equal(t, "the series", series, Series{0: {Observed: 2}, workload.HourMillis: r})
	expect.Equal(t, "its starts", series.Starts(), []workload.Instant{0, workload.HourMillis})
}

func TestABatchDividesASpanAmongItsSteps(t *testing.T) {
	const minute = 60_000
	node, values, batch := OfNode("n1"), Values{1, 2, 60, 4}, Batch{}
	batch.Observe(node, Span{4 * minute, 10 * minute}, values)
	batch.Earn(node, Span{4 * minute, 8 * minute}, 40, 8)
	batch.Observe(node, Span{11 * minute, 11 * minute}, values)
	expect.Equal(t, "the batch", batch, Batch{
		0:          {node: {Observed: minute, Means: values, Peak: 60, Revenue: 10, Energy: 2}},
		5 * minute: {node: {Observed: 5 * minute, Means: values, Peak: 60, Revenue: 30, Energy: 6}},
	})
}
