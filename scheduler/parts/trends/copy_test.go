package trends

import (
	"fmt"
	"io"
	"testing"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/scheduler/parts/copier"
	"github.com/sluice-project/sluice/scheduler/report/uptime"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// chunkStream carries one server's copy to another.
type chunkStream struct {
	sluicev1.Peer_FetchTrendsClient
	chunks [][]byte
}

func (s *chunkStream) Recv() (*sluicev1.TrendsChunk, error) {
	if len(s.chunks) == 0 {
		return nil, io.EOF
	}
	chunk := &sluicev1.TrendsChunk{Rows: s.chunks[0]}
	s.chunks = s.chunks[1:]
	return chunk, nil
}

func TestTheTimeOfACopyIsNotRecordedAgain(t *testing.T) {
	own, other := newFleet(t, 1), newFleet(t, 1)
	for _, f := range []*fleet{own, other} {
		f.book.Set("n1/0", ledger.Doing{Use: workload.Use{Kind: workload.Training, Job: 1}, Rate: 60_000_000}) // It earns 1 a minute.
	}
	r := own.start()
	own.run(t, r, time.Minute)
	other.run(t, other.start(), 2*time.Minute)
	var stream chunkStream
	expect.NoError(t, other.store(t).Export(t.Context(), 0, true, func(rows []byte) error {
		stream.chunks = append(stream.chunks, rows)
		return nil
	}))
	own.now = other.now
	expect.NoError(t, r.merge(t.Context(), &stream))
	own.run(t, r, time.Minute)
	got := own.series(t, r, uptime.OfNode("n1"))[noon]
	expect.Equal(t, "seconds and revenue", fmt.Sprintf("%d %.3f", got.Observed/1000, got.Revenue/1e6), "180 3.000")
}

func TestAStaleOfferCountsOnlyForMoreThanAStep(t *testing.T) {
	r := newFleet(t, 1).start()
	for observed, want := range map[time.Duration]bool{uptime.Step: false, uptime.Step + time.Millisecond: true} {
		_, got := r.firstLacking(nil, copier.Offer{Stale: true, Items: []*sluicev1.HeldItem{{AtMs: int64(noon), ObservedMs: observed.Milliseconds()}}})
		expect.Equal(t, fmt.Sprint("lacks an hour of which the other has ", observed), got, want)
	}
}
