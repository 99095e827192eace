package api

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/scheduler/api/metrics"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// BenchmarkAnswers asks about 10,000 devices, from the view to the JSON.
func BenchmarkAnswers(b *testing.B) {
	f := newFake(b)
	for i := 3; i <= 2500; i++ {
		f.register(fmt.Sprintf("n%04d", i))
	}
	op := NewOperator(f.core(), quiet())
	b.Run("status", func(b *testing.B) {
		for b.Loop() {
			m, err := op.GetStatus(b.Context(), &sluicev1.GetStatusRequest{})
			if err != nil || m.Devices.Total != 10_000 {
				b.Fatal(m, err)
			}
			b.SetBytes(int64(len(wire.JSON(m))))
		}
	})
	b.Run("gpus", func(b *testing.B) {
		for b.Loop() {
			m, err := op.ListGpus(b.Context(), &sluicev1.ListGpusRequest{})
			if err != nil {
				b.Fatal(err)
			}
			b.SetBytes(int64(len(wire.JSON(m))))
		}
	})
	m := newMetrics(f.core(), metrics.Config{})
	for _, d := range f.state.Devices.All() {
		f.samples[d.ID] = workload.Sample{Device: d.ID, At: workload.InstantOf(time.Now().Add(20 * time.Second)), Watts: 280, MilliC: 61_500, Utilisation: 990_000, MemoryUsed: 5 << 30, Hashrate: 612_000_000_000}
	}
	for name, serve := range map[string]http.Handler{"scrape": m.Handler(), "scrape of devices": http.HandlerFunc(m.ServeDevices)} {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				r := httptest.NewRequestWithContext(b.Context(), "GET", "/", nil)
				r.Header.Set("Accept-Encoding", "gzip")
				w := httptest.NewRecorder()
				serve.ServeHTTP(w, r)
				b.SetBytes(int64(w.Body.Len()))
			}
		})
	}
	b.Run("timeline", func(b *testing.B) {
		for b.Loop() {
			m, err := op.GetTimeline(b.Context(), &sluicev1.GetTimelineRequest{})
			if err != nil {
				b.Fatal(err)
			}
			b.SetBytes(int64(len(wire.JSON(m))))
		}
	})
	for id := range workload.JobID(10_000) {
		f.state.Jobs.Put(id+1, state.Job{ID: id + 1, Actor: "sue", Phase: workload.Queued, Reason: workload.Why(workload.CodeNew),
			Spec: workload.Spec{Name: "train", Tenant: "research", Gang: workload.Gang{GPUs: 1}, Run: workload.Run{Command: []string{"x"}, Env: map[string]string{"SLURM_JOB_USER": "sue"}}}})
	}
	for _, who := range []string{"sue", "tom"} { // all are her own, none is his
		b.Run("jobs for "+who, func(b *testing.B) {
			for b.Loop() {
				m, err := op.ListJobs(as(b, who, identity.Submitter), &sluicev1.ListJobsRequest{})
				if err != nil || len(m.Jobs) != 10_000 {
					b.Fatal(len(m.GetJobs()), err)
				}
				b.SetBytes(int64(len(wire.JSON(m))))
			}
		})
	}
}
