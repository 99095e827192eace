package etcd

import clientv3 "go.etcd.io/etcd/client/v3"

// Through has a source's reads and writes pass through another KV.
func (s *Source) Through(wrap func(clientv3.KV) clientv3.KV) { s.client.KV = wrap(s.client.KV) }
