package state

import (
	"testing"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestAReservationNeedsGPUsAndEndsWithItsJob(t *testing.T) {
	c := founded(t)
	for _, room := range []*Reservation{nil, {}} {
		_, err := c.s.reserve(JobSubmitted{Spec: workload.Spec{Reserve: true}, Reserved: room})
		expect.Equal(t, "refused", err != nil, true)
	}
	j := c.job(c.submit("j", 1))
	j.Reserved = onA
	c.s.putJob(j)
	c.cancel(j.ID)
	expect.Equal(t, "reserved after the end", c.s.ReservedSince(0), false)
}
