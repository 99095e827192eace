package wire

import (
	"testing"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestAJobsRequestTravelsUnlessItIsEmpty(t *testing.T) {
	r := workload.Request{Memory: workload.HostShare{Amount: 8 << 30, PerGPU: true}, CPUs: workload.HostShare{Amount: 2500}}
	expect.Equal(t, "the request", RequestFromProto(RequestToProto(r)), r)
	expect.Equal(t, "no request", RequestToProto(workload.Request{}), nil)
}
