package policy

import (
	"context"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/store/etcd"
	"github.com/sluice-project/sluice/test/faultsim/words"
	"github.com/sluice-project/sluice/workload"
)

// hold holds the promises against the policy that the leader decides by. w.mu is held.
func (w *orderWorld) hold(v *state.View) {
	if broken := w.words.Broken(time.Since(w.began), v.Policy); broken != "" {
		w.breaks("%s", broken)
	}
}

func (w *orderWorld) breaks(format string, args ...any) {
	if w.broken == "" {
		w.broken = fmt.Sprintf("seed %d at %s: %s", w.seed, time.Since(w.began), fmt.Sprintf(format, args...))
		w.tracef("BROKEN %s", w.broken)
	}
}

// person gives orders and writes policy, from one server to the next until one answers,
// as the command line does.
type person struct {
	w    *orderWorld
	name string
	rng  *rand.Rand
}

func (p *person) between(lo, hi time.Duration) time.Duration {
	return lo + time.Duration(p.rng.Int64N(int64(hi-lo)))
}

func (p *person) live(times int) {
	for range times {
		select {
		case <-p.w.ctx.Done():
			return
		case <-time.After(p.between(50*time.Millisecond, 4*time.Second)):
		}
		p.say()
	}
}

// say draws what a person wants, by what a server shows.
func (p *person) say() {
	keys := []config.Key{words.Keys[p.rng.IntN(1+p.rng.IntN(len(words.Keys)))]} // The first key is the most likely.
	if p.rng.IntN(8) == 0 {                                                     // Add a document that only the store takes.
		keys = []config.Key{words.Keys[p.rng.IntN(3)], words.Keys[3]}
	}
	first := p.rng.IntN(3)
	v := p.w.servers[first].View()
	var said []*words.Word
	for _, key := range keys {
		_, there := v.Policy.Get(key)
		said = append(said, p.w.begin(key, there && p.rng.IntN(5) < 2, p.name))
	}
	req := reqOf(said...)
	if p.rng.IntN(5) == 0 { // as planned
		req.CheckIndex = v.Edition().Number()
	}
	p.w.end(said, p.ask(first, req))
}

// reqOf asks for words together.
func reqOf(said ...*words.Word) *sluicev1.ApplyPolicyRequest {
	req := &sluicev1.ApplyPolicyRequest{}
	for _, x := range said {
		if x.Back {
			req.Delete = append(req.Delete, x.Key.String())
		} else {
			req.Document += "---\n" + x.Text()
		}
	}
	return req
}

// begin notes a word before it is said.
func (w *orderWorld) begin(key config.Key, back bool, by string) *words.Word {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.words.Begin(time.Since(w.began), key, back, by)
}

// end notes what came of words that were said together.
func (w *orderWorld) end(said []*words.Word, f words.Fate) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, x := range said {
		x.End(time.Since(w.began), f)
		w.cover[string(f)]++
		w.tracef("%s", x)
	}
	w.hold(w.state.View())
}

func (p *person) ask(first int, req *sluicev1.ApplyPolicyRequest) words.Fate {
	ctx, cancel := context.WithTimeout(identity.WithCaller(as(p.w.ctx, p.name), identity.Caller{Name: p.name, Roles: []identity.Role{identity.Operator}, TokenID: "t"}), 10*time.Second)
	defer cancel()
	unsure := false
	for i := range p.w.servers {
		s := p.w.servers[(first+i)%len(p.w.servers)]
		if p.w.rest(ctx, p.name+"asks", time.Millisecond, 5*time.Millisecond) != nil {
			break
		}
		_, err := s.operator.ApplyPolicy(ctx, req)
		if err == nil {
			return words.Success
		}
		err = wire.FromStatus(err)
		p.w.tracef("%s is told by %s: %v", p.name, s.id, err)
		switch kind := workload.KindOf(err); {
		case ctx.Err() != nil:
			return words.Open
		case workload.IsKept(err):
			return words.Stored
		case kind == workload.Unavailable, kind == workload.NotLeader:
			unsure = true
		case unsure:
			return words.Open
		default:
			return words.Refused
		}
	}
	return words.Open
}

// editByHand is somebody with etcdctl, who leaves no date.
func (w *orderWorld) editByHand(rng *rand.Rand) {
	key := words.Keys[rng.IntN(len(words.Keys))]
	x := w.begin(key, rng.IntN(3) == 0, "somebody")
	text := ""
	if !x.Back {
		text = x.Text()
	}
	w.store.Put(etcd.DefaultPrefix+key.String(), text)
	w.end([]*words.Word{x}, words.ByHand)
}
