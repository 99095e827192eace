package faultsim

import (
	"cmp"
	"time"

	"github.com/sluice-project/sluice/scheduler/decision/leader"
	"github.com/sluice-project/sluice/scheduler/decision/planner"
	"github.com/sluice-project/sluice/scheduler/model/state"
)

// lock stands for one that is held until something is committed.
type lock struct {
	held    bool
	waiting []func()
}

func (l *lock) take(do func()) {
	if l.held {
		l.waiting = append(l.waiting, do)
		return
	}
	l.held = true
	do()
}

func (l *lock) release() {
	l.held = false
	if len(l.waiting) > 0 {
		next := l.waiting[0]
		l.waiting = l.waiting[1:]
		l.take(next)
	}
}

// pace is when the next round comes.
type pace struct {
	began, ended     time.Duration // of the last one
	resting          bool          // none is under way
	changed, hurried bool          // see leader.RestAfter
	alarm            int           // which of them counts
}

func (p *pace) change(s *server) {
	if !p.changed {
		p.changed = true
		p.set(s)
	}
}

func (p *pace) hurry(s *server) {
	if !p.hurried {
		p.hurried = true
		p.set(s)
	}
}

func (p *pace) rest(s *server) {
	p.ended, p.resting = s.w.now, true
	p.set(s)
}

func (p *pace) set(s *server) {
	if !p.resting || s.w.leaping {
		return
	}
	p.alarm++
	alarm := p.alarm
	pause := leader.PauseAfter(p.ended-p.began, p.changed, p.hurried)
	if !p.changed {
		pause = max(pause, s.w.slow["idle rounds"])
	}
	s.w.after(p.ended+pause-s.w.now, s.inTerm(func() {
		if p.resting && p.alarm == alarm {
			s.round()
		}
	}))
}

// round inserts what fits and need not be decided, and decides the rest. A decision
// takes a while, in which the state moves on.
func (s *server) round() {
	s.pace.resting, s.pace.hurried = false, false
	s.insert(func() {
		w := s.w
		s.pace.began, s.pace.changed = w.now, false
		v := w.view()
		took := w.latency(0, 500*time.Millisecond)
		if w.o.Storm {
			p, some := w.draw(v, s.real())
			w.after(took, s.inTerm(func() {
				if !some {
					s.pace.rest(s)
					return
				}
				s.commit(state.Command{Actor: "scheduler", Plan: &p}, func(error) { s.pace.rest(s) })
			}))
			return
		}
		s.judgeReuse(v)
		r, err := leader.Decide(v, s.previous, s.Read(v))
		if err != nil {
			w.fail(ruleDecision, "%v", err)
			return
		}
		s.previous, s.lastRound = r, cmp.Or(r, s.lastRound)
		w.after(took, s.inTerm(func() { s.carryOut(r) }))
	})
}

// carryOut proposes what a round changes.
func (s *server) carryOut(r *planner.Round) {
	var plan state.Plan
	var changes bool
	if r != nil {
		plan, changes = r.Plan()
		s.w.cover["decided by the planner"]++
	}
	s.lock.take(func() {
		rest := func() {
			s.lock.release()
			s.pace.rest(s)
		}
		v := s.w.view()
		cmd, some := s.rounds.Enact(r, &plan, changes, v, s.Read(v))
		if !some {
			if changes {
				s.w.cover["round overtaken"]++
			}
			rest()
			return
		}
		s.commit(cmd, func(err error) {
			if err != nil {
				rest()
				return
			}
			s.place(rest)
		})
	})
}

// insert starts jobs that have arrived, and then goes on.
func (s *server) insert(then func()) {
	s.lock.take(func() {
		s.place(func() {
			s.lock.release()
			then()
		})
	})
}

// place is insert for who has the lock.
func (s *server) place(then func()) {
	done := func(error) {
		if s.rounds.Hurry() {
			s.pace.hurry(s)
		}
		then()
	}
	v := s.w.view()
	cmd, some := s.rounds.StartArrivals(v, s.Read(v))
	if !some {
		done(nil)
		return
	}
	s.w.cover["job inserted"] += len(cmd.Plan.Starts)
	s.commit(cmd, done)
}

// commit proposes a command of the rounds and tells them its outcome.
func (s *server) commit(c state.Command, then func(error)) {
	term := s.w.term
	s.w.propose(s, c, func(r state.Result, err error) {
		if s.w.term != term {
			return
		}
		if c.Plan != nil {
			s.w.cover["plans"]++
			s.w.cover["plan parts refused"] += len(r.Refused)
		}
		s.rounds.Done(r, err)
		then(err)
	})
}
