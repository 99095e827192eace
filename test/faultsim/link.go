package faultsim

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/sluice-project/sluice/scheduler/decision/leader"
	"github.com/sluice-project/sluice/scheduler/model/state"
)

// link is one session: a stream in either direction that keeps its order, may
// stall for a long time, and whose two ends learn of its end at different times.
// What was sent before an end is still delivered at the other, as by TCP.
type link struct {
	w        *world
	node     *node
	server   *server
	instance int
	atAgent  bool // the agent's end is open
	atServer bool
	agentAt  time.Duration // when the newest message to the agent arrives
	serverAt time.Duration
	stalled  time.Duration  // nothing arrives before
	session  leader.Session // what the server remembers of it
	reads    lock           // the server reads what it is told of devices once what it was told before is committed
}

func (l *link) arrival(last *time.Duration) time.Duration {
	at := l.w.now + l.w.latency(time.Millisecond, 60*time.Millisecond)
	*last = max(*last, at, l.stalled)
	return *last - l.w.now
}

func (l *link) toServer(do func(*server)) {
	l.w.after(l.arrival(&l.serverAt), func() {
		if l.w.now < l.stalled { // it stalled while this was under way
			l.toServer(do)
			return
		}
		if l.atServer && !l.server.down {
			do(l.server)
		}
	})
}

func (l *link) toAgent(do func(*node)) {
	l.w.after(l.arrival(&l.agentAt), func() {
		if l.w.now < l.stalled {
			l.toAgent(do)
			return
		}
		l.node.awake(l.instance, func() {
			if l.atAgent && l.node.link == l {
				l.node.control.Heard(l.node.bootClock())
				l.node.heard = l.w.now
				do(l.node)
			}
		})
	})
}

// plan sends the node what a view says it shall do.
func (l *link) plan(v *state.View) {
	if !l.atServer {
		return
	}
	now := l.server.Read(v)
	l.session.MarkSent(v, l.node.id, now)
	p := l.server.plans.Plan(v, "sim", l.node.id, now)
	l.toAgent(func(n *node) { n.planned(&p) })
}

// closeServer ends the server's end; the agent learns of it later.
func (l *link) closeServer() {
	if !l.atServer {
		return
	}
	l.atServer = false
	l.server.nodes.Leave(l.node.id, l)
	l.toAgent(func(n *node) { n.closed(l) })
}

// closeAgent ends the agent's end.
func (l *link) closeAgent() {
	if !l.atAgent {
		return
	}
	l.atAgent = false
	if l.node.link == l {
		l.node.link = nil
		l.node.control.Close()
	}
	l.toServer(func(*server) { l.closeServer() })
}

func sorted[K cmp.Ordered, V any](m map[K]V) []K { return slices.Sorted(maps.Keys(m)) }
