package policy

import (
	"cmp"
	"errors"
	"path/filepath"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/part"
	"github.com/sluice-project/sluice/scheduler/store/etcd"
)

// storeTimeout bounds a call to etcd. A command line tries three servers in turn, and should give
// up within five seconds. A write that succeeds late may safely be repeated. An embedded etcd gets
// more time, because it is the only one and its disk may be slow.
const (
	storeTimeout    = 1200 * time.Millisecond
	embeddedTimeout = 8 * time.Second
)

// Store is the etcd that holds the documents.
type Store struct {
	*etcd.Source
	embedded *etcd.Embedded // It is nil for an external etcd.
	own      bool           // It copies etcd.Options.Own.
}

// OpenStore dials etcd. Without endpoints it embeds one in the data directory, and volatile turns
// off that one's fsyncs.
func OpenStore(opts etcd.Options, dir string, volatile bool) (*Store, error) {
	s := &Store{own: opts.Own}
	var err error
	if len(opts.Endpoints) == 0 {
		if s.embedded, err = etcd.Embed(filepath.Join(dir, "etcd"), etcd.EmbedOptions{Volatile: volatile}); err != nil {
			return nil, err
		}
		opts.Endpoints = []string{s.embedded.Endpoint()}
		opts.Timeout = cmp.Or(opts.Timeout, embeddedTimeout)
	}
	opts.Timeout = cmp.Or(opts.Timeout, storeTimeout)
	if s.Source, err = etcd.Dial(opts); err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s, nil
}

// Close closes the connection, and stops an embedded etcd.
func (s *Store) Close() (err error) {
	if s.Source != nil {
		err = s.Source.Close()
	}
	if s.embedded != nil {
		err = errors.Join(err, s.embedded.Close())
	}
	return err
}

// Logged returns what the log knows of the store, which reveals a store that holds an older copy.
func Logged(env part.Env, v *state.View) etcd.Logged {
	return etcd.Logged{Policy: v.Stored(), Revision: v.Revision, Batch: v.PolicyBatch, Index: v.Index, HoldsOrders: v.Has(state.FeatureOrdersInLog),
		Cluster: env.Cluster, ClusterID: env.ClusterID, AlwaysMarks: v.BeganWith(state.FeatureMarkedStore)}
}
