package state

import (
	"testing"

	"github.com/sluice-project/sluice/test/expect"
)

func TestAShadowKeepsAYearOfDaysThroughAProblem(t *testing.T) {
	s := New()
	s.Apply(1, Command{Shadow: &Shadow{Days: make([]ShadowDay, 367)}})
	s.Apply(2, Command{Shadow: &Shadow{Problem: "no prices"}})
	expect.Equal(t, "days", len(s.Shadow.Days), 366)
}
