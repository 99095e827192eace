package state

import (
	"testing"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// No step of a rotation is skipped or repeated, and dropped certificates are remembered.
func TestAuthoritySteps(t *testing.T) {
	s := New()
	index := uint64(0)
	step := func(c AuthorityChanged) workload.Kind {
		index++
		if err := s.Apply(index, Command{Wall: workload.Instant(index), Authority: &c}).Err(); err != nil {
			return workload.KindOf(err)
		}
		return 0
	}
	next := func(ca string) AuthorityChanged {
		return AuthorityChanged{Step: AuthorityTrusted, CA: []byte(ca), Key: []byte("k"), From: []byte("before " + ca)}
	}
	for i, c := range []struct {
		c    AuthorityChanged
		want workload.Kind
	}{
		{AuthorityChanged{Step: AuthorityUsed}, workload.Conflict},
		{AuthorityChanged{Step: AuthorityTrusted}, workload.Invalid},
		{next("a"), 0},
		{next("b"), workload.Conflict},
		{AuthorityChanged{Step: AuthorityDropped}, workload.Conflict},
		{AuthorityChanged{Step: AuthorityUsed}, 0},
		{AuthorityChanged{Step: AuthorityUsed}, workload.Conflict},
		{AuthorityChanged{Step: AuthorityDropped}, 0},
		{next("b"), 0},
		{AuthorityChanged{Step: "x"}, workload.Conflict},
	} {
		if got := step(c.c); got != c.want {
			t.Errorf("step %d, %q: %v, want %v", i, c.c.Step, got, c.want)
		}
	}
	if a := s.Authority; string(a.CA) != "b" || a.Step != AuthorityTrusted || len(a.Past) != 1 || string(a.Past[0]) != "before a" {
		t.Errorf("%+v", a)
	}
}

func TestARotationNeedsAllItsPartsAndRetiresTheOldCertificateLast(t *testing.T) {
	c := newCluster(t)
	x := []byte("x")
	for _, a := range []AuthorityChanged{{Key: x, From: x}, {CA: x, From: x}, {CA: x, Key: x}} {
		a.Step = AuthorityTrusted
		c.refuses("lacks", Command{Authority: &a})
	}
	c.do(Command{Authority: &AuthorityChanged{Step: AuthorityTrusted, CA: x, Key: x, From: x}})
	c.do(Command{Authority: &AuthorityChanged{Step: AuthorityUsed}})
	expect.Equal(t, "dropped certificates", c.s.Authority.Past, nil)
}
