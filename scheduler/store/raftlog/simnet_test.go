package raftlog

import (
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// simNet is a network between servers of one process: calls are late, out of
// order, doubled or lost, and links are cut in one direction or both. What it
// carries is copied, and it sees who claims to lead.
type simNet struct {
	mu      sync.Mutex
	seed    uint64
	nodes   map[raft.ServerAddress]*simTransport
	cut     map[[2]raft.ServerAddress]bool
	links   map[[2]raft.ServerAddress]*rand.Rand
	loss    int           // of 1000 messages
	late    time.Duration // at most
	leaders map[uint64]raft.ServerID
	faults  []string

	sent, lost, doubled, misled int
}

func newSimNet(seed uint64) *simNet {
	return &simNet{seed: seed, nodes: map[raft.ServerAddress]*simTransport{}, cut: map[[2]raft.ServerAddress]bool{},
		links: map[[2]raft.ServerAddress]*rand.Rand{}, leaders: map[uint64]raft.ServerID{}, late: time.Millisecond}
}

// simTransport is one server's end.
type simTransport struct {
	net    *simNet
	id     raft.ServerID
	addr   raft.ServerAddress
	calls  chan raft.RPC
	closed chan struct{}
	once   sync.Once
	mu     sync.Mutex
	beat   func(raft.RPC)
	told   func(raft.ServerID)
}

var (
	_ transport        = (*simTransport)(nil)
	_ raft.WithPreVote = (*simTransport)(nil)
)

func (n *simNet) join(id raft.ServerID, addr raft.ServerAddress, told func(raft.ServerID)) *simTransport {
	t := &simTransport{net: n, id: id, addr: addr, calls: make(chan raft.RPC), closed: make(chan struct{}), told: told}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.nodes[addr] = t
	return t
}

func (n *simNet) setCut(from, to raft.ServerAddress, on bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.cut[[2]raft.ServerAddress{from, to}] = on
}

func (n *simNet) heal() {
	n.mu.Lock()
	defer n.mu.Unlock()
	clear(n.cut)
	n.loss, n.late = 0, time.Millisecond
}

// hop decides the fate of one message.
func (n *simNet) hop(from, to raft.ServerAddress) (wait time.Duration, arrives, twice bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	link := [2]raft.ServerAddress{from, to}
	rng := n.links[link]
	if rng == nil {
		rng = rand.New(rand.NewPCG(n.seed, hash(string(from)+">"+string(to))))
		n.links[link] = rng
	}
	n.sent++
	wait = 50*time.Microsecond + time.Duration(rng.Int64N(int64(n.late)))
	lost, twice := rng.IntN(1000) < n.loss, rng.IntN(1000) < n.loss
	if lost = lost || n.cut[link]; lost {
		n.lost++
	}
	if twice {
		n.doubled++
	}
	return wait, !lost, twice
}

func hash(s string) (h uint64) {
	for _, c := range []byte(s) {
		h = (h ^ uint64(c)) * 1099511628211
	}
	return h
}

// simTimeout is when a call without an answer is given up.
const simTimeout = 2 * time.Second

var errSimNet = errors.New("simulated network: no answer")

// claim notes who leads a term.
func (n *simNet) claim(term uint64, id raft.ServerID) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if was, ok := n.leaders[term]; ok && was != id {
		n.faults = append(n.faults, fmt.Sprintf("term %d has two leaders, %s and %s", term, was, id))
	}
	n.leaders[term] = id
}

func (t *simTransport) call(id raft.ServerID, to raft.ServerAddress, q any, data []byte) (any, error) {
	wait, arrives, twice := t.net.hop(t.addr, to)
	if !t.sleep(wait) {
		return nil, errSimNet
	}
	if !arrives {
		t.sleep(simTimeout)
		return nil, errSimNet
	}
	t.net.mu.Lock()
	peer := t.net.nodes[to]
	t.net.mu.Unlock()
	if peer == nil || peer.gone() {
		return nil, errSimNet // refused at once
	}
	if peer.id != id { // as streams does
		t.net.mu.Lock()
		t.net.misled++
		t.net.mu.Unlock()
		peer.told(id)
		return nil, errSimNet
	}
	if again := wait + 3*time.Millisecond; twice && data == nil {
		second := copyCall(q) // now: the caller writes its next call into this one
		go func() {
			if t.sleep(again) {
				peer.take(second, nil)
			}
		}()
	}
	resp, err := peer.take(copyCall(q), data)
	if err != nil {
		return nil, err
	}
	if wait, arrives, _ = t.net.hop(to, t.addr); !arrives {
		t.sleep(simTimeout)
		return nil, errSimNet
	}
	if !t.sleep(wait) {
		return nil, errSimNet
	}
	return resp, nil
}

// take hands a call to this server's raft and waits for the answer.
func (t *simTransport) take(q any, data []byte) (any, error) {
	answer := make(chan raft.RPCResponse, 1)
	rpc := raft.RPC{Command: q, RespChan: answer}
	if data != nil {
		rpc.Reader = &bytesReader{data}
	}
	if a, ok := q.(*raft.AppendEntriesRequest); ok && len(a.Entries) == 0 && a.PrevLogEntry == 0 && a.LeaderCommitIndex == 0 {
		t.mu.Lock()
		beat := t.beat
		t.mu.Unlock()
		if beat != nil {
			beat(rpc)
		}
	} else {
		late := time.NewTimer(simTimeout)
		defer late.Stop()
		select {
		case t.calls <- rpc:
		case <-t.closed:
			return nil, errSimNet
		case <-late.C:
			return nil, errSimNet
		}
	}
	late := time.NewTimer(simTimeout)
	defer late.Stop()
	select {
	case r := <-answer:
		return r.Response, r.Error
	case <-t.closed:
		return nil, errSimNet
	case <-late.C:
		return nil, errSimNet
	}
}

type bytesReader struct{ left []byte }

func (r *bytesReader) Read(p []byte) (int, error) {
	if len(r.left) == 0 {
		return 0, io.EOF
	}
	n := copy(p, r.left)
	r.left = r.left[n:]
	return n, nil
}

func copyCall(q any) any {
	switch q := q.(type) {
	case *raft.AppendEntriesRequest:
		c := *q
		c.Entries = make([]*raft.Log, len(q.Entries))
		for i, l := range q.Entries {
			k := copyLog(l)
			c.Entries[i] = &k
		}
		return &c
	case *raft.RequestVoteRequest:
		c := *q
		return &c
	case *raft.RequestPreVoteRequest:
		c := *q
		return &c
	case *raft.TimeoutNowRequest:
		c := *q
		return &c
	case *raft.InstallSnapshotRequest:
		c := *q
		return &c
	}
	panic("unknown call")
}

func (t *simTransport) sleep(d time.Duration) bool {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
		return true
	case <-t.closed:
		return false
	}
}

func (t *simTransport) gone() bool {
	select {
	case <-t.closed:
		return true
	default:
		return false
	}
}

func (t *simTransport) Close() error {
	t.once.Do(func() { close(t.closed) })
	return nil
}

func (t *simTransport) Consumer() <-chan raft.RPC     { return t.calls }
func (t *simTransport) LocalAddr() raft.ServerAddress { return t.addr }
func (t *simTransport) EncodePeer(_ raft.ServerID, a raft.ServerAddress) []byte {
	return []byte(a)
}
func (t *simTransport) DecodePeer(b []byte) raft.ServerAddress { return raft.ServerAddress(b) }
func (t *simTransport) SetHeartbeatHandler(f func(raft.RPC)) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.beat = f
}

// AppendEntriesPipeline is refused, as with one call in flight.
func (t *simTransport) AppendEntriesPipeline(raft.ServerID, raft.ServerAddress) (raft.AppendPipeline, error) {
	return nil, raft.ErrPipelineReplicationNotSupported
}

func simCall[R any](t *simTransport, id raft.ServerID, to raft.ServerAddress, q any, data []byte, r *R) error {
	out, err := t.call(id, to, q, data)
	if err != nil {
		return err
	}
	*r = *out.(*R)
	return nil
}

func (t *simTransport) AppendEntries(id raft.ServerID, to raft.ServerAddress, q *raft.AppendEntriesRequest, r *raft.AppendEntriesResponse) error {
	t.net.claim(q.Term, t.id)
	return simCall(t, id, to, q, nil, r)
}

func (t *simTransport) RequestVote(id raft.ServerID, to raft.ServerAddress, q *raft.RequestVoteRequest, r *raft.RequestVoteResponse) error {
	return simCall(t, id, to, q, nil, r)
}

func (t *simTransport) RequestPreVote(id raft.ServerID, to raft.ServerAddress, q *raft.RequestPreVoteRequest, r *raft.RequestPreVoteResponse) error {
	return simCall(t, id, to, q, nil, r)
}

func (t *simTransport) TimeoutNow(id raft.ServerID, to raft.ServerAddress, q *raft.TimeoutNowRequest, r *raft.TimeoutNowResponse) error {
	return simCall(t, id, to, q, nil, r)
}

func (t *simTransport) InstallSnapshot(id raft.ServerID, to raft.ServerAddress, q *raft.InstallSnapshotRequest, r *raft.InstallSnapshotResponse, data io.Reader) error {
	all, err := io.ReadAll(data)
	if err != nil {
		return err
	}
	t.net.claim(q.Term, t.id)
	return simCall(t, id, to, q, append([]byte{}, all...), r)
}
