package e2e

import (
	"math/rand/v2"
	"time"
)

// link is a way between two of a cluster's processes that a test breaks: what comes is
// refused, or is held.
type link interface {
	cut()
	silence()
	heal()
}

// wired is a link of a wire, which swallows what is sent.
type wired struct {
	*wire
	from, to string
}

func (l wired) cut()     { l.part(l.from, l.to) }
func (l wired) silence() { l.part(l.from, l.to) }
func (l wired) heal()    { l.wire.heal(l.from, l.to) }

// linkFault draws a fault of the links between servers, node, store and people.
func (o *standing) linkFault(rng *rand.Rand, leader, other *server) (what string, begin, end func()) {
	w := o.h.wire
	_, rest := o.besides(leader)
	all := append([]string{leader.id}, rest...)
	part := func(a string, others ...string) (func(), func()) {
		return func() { w.part(a, others...) }, func() { w.heal(a, others...) }
	}
	switch rng.IntN(9) {
	case 0:
		begin, end = part(leader.id, rest...)
		return "the leader cut off from the servers", begin, end
	case 1: // it is heard and hears nobody
		return "the leader deaf", func() {
			for _, s := range rest {
				w.cut(s, leader.id)
			}
		}, func() { w.heal(leader.id, rest...) }
	case 2: // it hears the others, whose answers to it count for nothing
		return "the leader dumb", func() { w.cut(leader.id, rest...) }, func() { w.heal(leader.id, rest...) }
	case 3:
		begin, end = part(other.id, all...)
		return "a follower cut off from the servers", begin, end
	case 4:
		begin, end = part(leader.id, append([]string{"store", "n1"}, rest...)...)
		return "the leader cut off from all but people", begin, end
	case 5:
		begin, end = part("n1", leader.id)
		return "the agent cut off from the leader", begin, end
	case 6:
		begin, end = part("n1", all...)
		return "the agent cut off from all servers", begin, end
	case 7:
		begin, end = part("store", all...)
		return "the store cut off", begin, end
	}
	return "slow links", func() { w.slow(60*time.Millisecond, 50*time.Millisecond) }, func() { w.slow(0, 0) }
}
