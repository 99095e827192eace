package past

import (
	"bytes"
	"encoding/gob"
	"errors"
	"fmt"
	"testing"

	"github.com/sluice-project/sluice/scheduler/store/books/power"
	"github.com/sluice-project/sluice/test/expect"
)

func TestACopyHasOnlyTheSeriesThatWereAskedFor(t *testing.T) {
	s := open(t)
	addCard(t, s, minutes(0, 5), 60, 70)
	addCard(t, s, minutes(5, 10), 30, 70)
	for withSeries, want := range map[bool]string{true: "5m0s, 5m0s: 30 H/s, peak 70", false: "5m0s"} {
		copied := open(t)
		merger := copied.Merger()
		expect.NoError(t, s.Export(t.Context(), minutes(5, 10).From, withSeries, func(data []byte) error { return merger.Add(t.Context(), data) }))
		expect.Equal(t, fmt.Sprint("with series ", withSeries), describeCard(t, copied, 1), want)
	}
}

func TestExtractReadsTheTrendsOfThisAndOfAnEarlierRelease(t *testing.T) {
	openIn := func(dir string) Store {
		record, err := power.Open(dir)
		expect.NoError(t, err)
		t.Cleanup(func() { record.Close() })
		s, err := In(t.Context(), record)
		expect.NoError(t, err)
		return s
	}
	for lacking, want := range map[string]string{"": "5m0s, 0s: 60 H/s, peak 70", "DROP TABLE covered; DROP TABLE series; DROP TABLE timeline": "5m0s"} {
		from, to := t.TempDir(), t.TempDir()
		s := openIn(from)
		addCard(t, s, minutes(0, 5), 60, 70)
		expect.NoError(t, s.Add(t.Context(), observe(minutes(0, 5), 1, 0)))
		_, err := s.db.Exec("SELECT 1; " + lacking)
		expect.NoError(t, errors.Join(err, Extract(t.Context(), from, to)))
		extracted := openIn(to)
		expect.Equal(t, "series", describeCard(t, extracted, 1), want)
		expect.Equal(t, "observations", observedMinutes(t, extracted), observedMinutes(t, s))
	}
}

func TestAChunkOfAnUnknownTableOrWithoutRowsIsRefused(t *testing.T) {
	merger := open(t).Merger()
	for _, c := range []chunk{{Table: "boots", Rows: [][]any{{"n1", "a"}}}, {Table: "series"}} {
		var data bytes.Buffer
		expect.NoError(t, gob.NewEncoder(&data).Encode(c))
		expect.Equal(t, "error", fmt.Sprint(merger.Add(t.Context(), data.Bytes())), fmt.Sprintf("the copy has %d rows of table %q", len(c.Rows), c.Table))
	}
}
