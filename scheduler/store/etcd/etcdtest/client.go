package etcdtest

import (
	"context"
	"sync"

	"github.com/sluice-project/sluice/scheduler/store/etcd"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// Way carries a message between a client and the store. It returns once the message has arrived, or
// with an error if ctx ends first. The text identifies the message.
type Way func(ctx context.Context, text string) error

// Source returns a real etcd.Source that reaches the store through way.
func (s *Store) Source(way Way, o etcd.Options) *etcd.Source {
	c := &client{store: s, way: way, progressRequested: make(chan struct{})}
	client := clientv3.NewCtxClient(context.Background())
	client.KV, client.Watcher = c, c
	return etcd.New(client, o)
}

// client is the part of etcd's client that a source uses.
type client struct {
	clientv3.KV
	store *Store
	way   Way

	mu                sync.Mutex
	progressRequested chan struct{} // It is closed when a caller requests the progress of the watches.
}

var (
	_ clientv3.KV      = (*client)(nil)
	_ clientv3.Watcher = (*client)(nil)
)

// Close has nothing to end: watches end with their context.
func (c *client) Close() error { return nil }

func (c *client) Get(ctx context.Context, key string, opts ...clientv3.OpOption) (*clientv3.GetResponse, error) {
	op := clientv3.OpGet(key, opts...)
	if err := c.way(ctx, "get "+key); err != nil {
		return nil, err
	}
	c.store.mu.Lock()
	revision := op.Rev()
	if revision == 0 {
		revision = c.store.revision
	}
	kvs := c.store.at(op.KeyBytes(), op.RangeBytes(), revision)
	r := &clientv3.GetResponse{Header: c.store.header(), Kvs: kvs, Count: int64(len(kvs))}
	c.store.mu.Unlock()
	return r, c.way(ctx, "got "+key)
}

func (c *client) Txn(ctx context.Context) clientv3.Txn { return &txn{c: c, ctx: ctx} }

// txn is a transaction that compares only modification revisions.
type txn struct {
	clientv3.Txn
	c    *client
	ctx  context.Context
	ifs  []clientv3.Cmp
	then []clientv3.Op
}

func (t *txn) If(cs ...clientv3.Cmp) clientv3.Txn   { t.ifs = cs; return t }
func (t *txn) Then(ops ...clientv3.Op) clientv3.Txn { t.then = ops; return t }

// Commit takes effect when the request arrives, even after the caller has given up. The exception is a
// restore of etcd in between, which ends all connections.
func (t *txn) Commit() (*clientv3.TxnResponse, error) {
	type answer struct {
		r   *clientv3.TxnResponse
		err error
	}
	got := make(chan answer, 1)
	before := t.c.store.clusterID()
	go func() {
		ctx := context.WithoutCancel(t.ctx)
		err := t.c.way(ctx, "commit")
		var r *clientv3.TxnResponse
		if err == nil && t.ctx.Err() != nil && t.c.store.clusterID() != before {
			err = t.ctx.Err()
		}
		if err == nil {
			r, err = t.c.store.commit(t.ifs, t.then)
		}
		if lost := t.c.way(ctx, "committed"); lost != nil {
			err = lost
		}
		got <- answer{r, err}
	}()
	select {
	case <-t.ctx.Done():
		return nil, t.ctx.Err()
	case a := <-got:
		return a.r, a.err
	}
}

// RequestProgress makes every watch report its current revision.
func (c *client) RequestProgress(context.Context) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	close(c.progressRequested)
	c.progressRequested = make(chan struct{})
	return nil
}

// Watch reports the store's revision before it delivers past events, as etcd does before 3.4.25.
func (c *client) Watch(ctx context.Context, key string, opts ...clientv3.OpOption) clientv3.WatchChan {
	op := clientv3.OpGet(key, opts...)
	out := make(chan clientv3.WatchResponse)
	go func() {
		defer close(out)
		c.store.mu.Lock()
		early := clientv3.WatchResponse{Header: c.store.header()}
		c.store.mu.Unlock()
		select {
		case <-ctx.Done():
			return
		case out <- early:
		}
		told := false // It is true if progress was reported after the last event.
		for next := op.Rev(); ; {
			c.mu.Lock()
			asked := c.progressRequested
			c.mu.Unlock()
			s := c.store
			s.mu.Lock()
			changed, r := s.changed, clientv3.WatchResponse{Header: s.header()}
			for _, e := range s.events {
				if e.Kv.ModRevision >= next && within(e.Kv.Key, op.KeyBytes(), op.RangeBytes()) {
					r.Events = append(r.Events, e)
				}
			}
			s.mu.Unlock()
			if len(r.Events) == 0 && told {
				select {
				case <-ctx.Done():
					return
				case <-changed:
				case <-asked:
					told = false
				}
				continue
			}
			told = true
			if n := len(r.Events); n > 0 {
				next, told = r.Events[n-1].Kv.ModRevision+1, false
			}
			if c.way(ctx, "watched "+key) != nil {
				return
			}
			select {
			case <-ctx.Done():
				return
			case out <- r:
			}
		}
	}()
	return out
}
