package scaling

import (
	"fmt"
	"testing"
	"time"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestALimitIsTheReasonOnlyIfItForcesTheChange(t *testing.T) {
	spec := workload.ServiceSpec{Replicas: workload.Scaling{Min: 2, Max: 4, Each: 10, Linger: time.Minute}}
	for _, c := range []struct {
		wanted int
		load   int64
		want   workload.Code
	}{
		{1, 0, workload.CodeReplicaLimit}, {1, 30, workload.CodeDemand}, {2, 0, workload.CodeDemand},
		{5, 90, workload.CodeReplicaLimit}, {4, 90, workload.CodeDemand},
	} {
		_, why := new(Scaler).Observe(spec, c.wanted, Demand{Load: c.load}, 0)
		expect.Equal(t, fmt.Sprint(c), why.Code, c.want)
	}
}

func TestAServiceOfFixedSizeIgnoresItsLoad(t *testing.T) {
	got, _ := new(Scaler).Observe(workload.ServiceSpec{Replicas: workload.Scaling{Min: 2, Max: 2}}, 2, Demand{Load: 99}, 0)
	expect.Equal(t, "replicas", got, 2)
}

func TestEachRiseNeedsABurstOfItsOwn(t *testing.T) {
	var s Scaler
	s.Observe(serving(1, 2), 1, Demand{Load: 50}, 0)
	s.Observe(serving(1, 2), 1, Demand{Load: 50}, 5000)
	got, _ := s.Observe(serving(1, 8), 2, Demand{Load: 50}, 6000)
	expect.Equal(t, "right after the maximum was raised", got, 2)
}
