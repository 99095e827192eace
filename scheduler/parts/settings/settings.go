// Package settings is the part of a server that keeps the settings of the whole cluster in the log:
// backups, notifications and login. People write them as flags of any server. ../DESIGN.md has the rules.
package settings

import (
	"context"
	"encoding/hex"
	"encoding/json"
	"errors"
	"sync"
	"sync/atomic"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/part"
	"github.com/sluice-project/sluice/scheduler/store/backup/place"
	"github.com/sluice-project/sluice/scheduler/store/raftlog"
)

// Group is what the settings need of the cluster.
type Group interface {
	part.Log
	Started() bool
	Servers() []raftlog.Server
}

// Service compares this server's flags with the cluster's settings, and publishes changed flags.
type Service struct {
	part.Env
	group    Group
	keys     part.Keys
	settings []*setting
	compared []*sluicev1.ServerSetting // The cluster does not keep these.
	last     map[string]digests        // These were the flags at the last start. It is nil at the first.
	// published is closed once the cluster has taken this start's flags into account.
	published chan struct{}
}

// setting is one group of flags.
type setting struct {
	name  string
	value []byte // It is nil if this server lacks the flags.
	own   digests
	// edited is set until the cluster has the flags that changed since the last start.
	edited atomic.Bool
	// check reports why this server cannot use the cluster's value.
	check    func() error
	bucketIn func(value []byte) (bucketValue, bool)
}

// digests identify a server's flags without revealing them. Both are empty if it has none.
type digests struct {
	Shared string `json:"shared,omitempty"` // It covers what must be equal on all servers.
	All    string `json:"all,omitempty"`
}

// New returns the service. Add and Compare must be called before it runs.
func New(env part.Env, group Group, keys part.Keys) *Service {
	s := &Service{Env: env, group: group, keys: keys, published: make(chan struct{})}
	s.loadLast()
	return s
}

// Flags describes one setting as this server's flags give it. T is the value that parts use, and K is
// its form in the log.
type Flags[T, K any] struct {
	Name string
	Own  T
	// Kept is nil if this server lacks the flags. The zero K turns the feature off.
	Kept *K
	// Shared drops what may differ between servers, such as their own credentials.
	Shared func(K) any
	Open   func(K) (T, error)
	// Bucket returns the address and the key within a value. It is nil for a setting that has none.
	Bucket func(*K) (string, *place.Access)
}

// Add registers a setting. Its value is the cluster's, or else the server's own.
func Add[T, K any](s *Service, f Flags[T, K]) (part.Setting[T], error) {
	one := &setting{name: f.Name, bucketIn: f.bucketIn}
	if f.Kept != nil {
		value, err := json.Marshal(f.Kept)
		shared, sharedErr := json.Marshal(f.Shared(*f.Kept))
		if err := errors.Join(err, sharedErr); err != nil {
			return nil, err
		}
		one.value, one.own = value, digests{Shared: s.digest(shared), All: s.digest(value)}
		one.edited.Store(s.last != nil && s.last[f.Name] != one.own)
	}
	var (
		mu      sync.Mutex
		opened  T
		version uint64
		failure error
	)
	current := func() (T, uint64, error) {
		kept, ok := s.group.View().Settings[f.Name]
		if !ok || kept.Digest == one.own.Shared || one.edited.Load() {
			return f.Own, 0, nil
		}
		mu.Lock()
		defer mu.Unlock()
		if version != kept.Index {
			version = kept.Index
			opened, failure = open(s, f, kept)
		}
		if failure != nil {
			return f.Own, 0, failure
		}
		return opened, version, nil
	}
	one.check = func() error {
		_, _, err := current()
		return err
	}
	s.settings = append(s.settings, one)
	return func() (T, uint64) {
		value, version, _ := current() // AddStatus reports the error.
		return value, version
	}, nil
}

func open[T, K any](s *Service, f Flags[T, K], kept state.Setting) (none T, err error) {
	data, err := s.keys.Seal().Open(sealContext(f.Name), kept.Sealed)
	if err != nil {
		return none, err
	}
	var value K
	if err := json.Unmarshal(data, &value); err != nil {
		return none, err
	}
	return f.Open(value)
}

// sealContext differs from the key of every secret, which has two slashes.
func sealContext(name string) string { return "setting " + name }

func (s *Service) digest(value []byte) string {
	return hex.EncodeToString(s.keys.Seal().Digest(value)[:8])
}

// Compare registers a flag that must be equal on all servers, and that a server needs before it has a log.
func (s *Service) Compare(name, value string) {
	s.compared = append(s.compared, &sluicev1.ServerSetting{Name: name, Flags: value})
}

// AddStatus adds the digests of this server's flags and of the cluster's settings to its description.
func (s *Service) AddStatus(_ context.Context, _ *sluicev1.DescribeRequest, d *sluicev1.DescribeResponse) {
	v := s.group.View()
	for _, one := range s.settings {
		m := &sluicev1.ServerSetting{Name: one.name, Flags: one.own.Shared, Kept: v.Settings[one.name].Digest}
		if err := one.check(); err != nil {
			m.Trouble = err.Error()
		}
		d.Settings = append(d.Settings, m)
	}
	d.Settings = append(d.Settings, s.compared...)
}
