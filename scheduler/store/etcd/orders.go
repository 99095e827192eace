package etcd

import (
	"context"
	"slices"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/sluice-project/sluice/scheduler/model/config"
)

// passesThrough reports whether a document only passes through etcd, because the log stores it.
func (l Logged) passesThrough(key config.Key) bool {
	return l.HoldsOrders && key.Kind == config.KindOverride
}

// withoutOrders leaves out the documents that only pass through etcd.
func (l Logged) withoutOrders(policy *config.Set) *config.Set {
	if l.HoldsOrders {
		return policy.Without(config.KindOverride)
	}
	return policy
}

// posted describes an Override as etcd holds it.
func (p parsed) posted(name, cluster string) config.PostedOrder {
	o := config.PostedOrder{Name: name, Stamp: p.mod, Unreadable: len(p.issues) > 0}
	if p.good != nil {
		o.Override = p.good.Override
	}
	// Release b4e9d63 wrote notes without a checksum of the text and without a log index.
	if n := noteOf(p.text); p.word != nil || n.Sum == "" {
		o.Actor, o.Comment, o.At, o.Seen = n.Actor, n.Comment, n.At, n.indexIn(cluster)
	}
	return o
}

// Remove deletes Overrides that the log has dealt with. It leaves those that were written again
// since they were read, and makes no new revision of the policy.
func (s *Source) Remove(ctx context.Context, orders []config.PostedOrder) error {
	for some := range slices.Chunk(orders, batchSize) {
		var same []clientv3.Cmp
		var deletes []clientv3.Op
		for _, o := range some {
			at := s.prefix + o.Key().String()
			same = append(same, clientv3.Compare(clientv3.ModRevision(at), "=", o.Stamp))
			deletes = append(deletes, clientv3.OpDelete(at))
		}
		call, cancel := s.call(ctx)
		_, err := s.client.Txn(call).If(same...).Then(deletes...).Commit()
		cancel()
		if err != nil {
			return s.failure("remove orders", err)
		}
	}
	return nil
}
