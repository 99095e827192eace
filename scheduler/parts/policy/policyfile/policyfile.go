// Package policyfile applies the file of `sluice server --policy-file` whenever its content changes, and reports
// an ignored change of --first-policy. scheduler/DESIGN.md has the reasons for its rules.
package policyfile

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/part"
	"github.com/sluice-project/sluice/scheduler/parts/policy/change"
	"github.com/sluice-project/sluice/workload"
)

const (
	readEvery = time.Second
	// retryPasses is the number of passes after which a refused file is tried again, as the cause may lie outside it.
	// An outage is reported after as many.
	retryPasses = 60
	// copyPasses is how long a follower's file may be ahead of the leader's. Kubelets refresh a Secret within two minutes.
	copyPasses = 180
	// startPasses bounds how long a follower with a changed file keeps new nodes waiting at its start.
	startPasses = 15
	// maxBytes is well above the size of the largest change that etcd takes.
	maxBytes = 8 << 20
)

// Cluster is what the service needs of its server.
type Cluster interface {
	part.SyncedLog
	Leads() bool
}

// Apply is `sluice policy apply` for a file that counts as a whole.
type Apply func(context.Context, *sluicev1.ApplyPolicyRequest) (*sluicev1.ApplyPolicyResponse, change.Change, error)

// Service follows one server's policy file.
type Service struct {
	part.Env
	cluster Cluster
	store   config.Source
	apply   Apply
	path    string // It is empty for a server without the flag.

	begun     chan struct{}
	tried     chan struct{} // It is closed after the first attempt.
	noteTried func()
	result    atomic.Pointer[result]

	// Only Pass uses the fields below, once Begin has set first.
	first      firstFile
	lastRead   *reading
	refused    refusal
	late       lateVersion
	passes     int
	failures   int // So many passes in a row have met an outage.
	aheadSince int // In this pass the file became due on a follower.

	authorsRead attempt // noteRecreated has last examined this content at this revision of etcd.
}

// fault is the cause of an incident, and its next step.
type fault struct {
	text, next     string
	awaitsApproval bool
}

// reading is the file at one moment.
type reading struct {
	text    string
	absent  bool
	failure string
}

// refusal spares a refused file a new attempt in every pass.
type refusal struct {
	attempt
	pass  int
	fault *fault
}

// attempt holds what the result of applying a file mostly depends on.
type attempt struct {
	digest  string
	edition int64
	schema  int
}

// New returns the service for the file at path, which may be empty.
func New(env part.Env, cluster Cluster, store config.Source, apply Apply, path string) *Service {
	s := &Service{Env: env, cluster: cluster, store: store, apply: apply, path: path, begun: make(chan struct{}), tried: make(chan struct{})}
	s.noteTried = sync.OnceFunc(func() { close(s.tried) })
	s.result.Store(&result{})
	return s
}

// Begin lets Run work, and returns a channel that the first attempt closes. It is called once, after the cluster's
// first policy is stored. firstPath is empty for a server without --first-policy.
func (s *Service) Begin(firstPath string) (tried <-chan struct{}) {
	s.first.path = firstPath
	close(s.begun)
	return s.tried
}

// Run follows the file until ctx ends.
func (s *Service) Run(ctx context.Context) error {
	select {
	case <-s.begun:
		return part.Pass(s.Pass).Repeat(ctx)
	case <-ctx.Done():
		return ctx.Err()
	}
}

// Pass reads the file once, and does what is due.
func (s *Service) Pass(ctx context.Context) time.Duration {
	now, last := readFile(s.path), s.lastRead
	s.lastRead = &now
	if last != nil && *last != now { // A file that is still being written may lack documents, which would be removed.
		return readEvery
	}
	if last == nil && now.absent {
		s.Logger.Warn("the policy file does not exist; it is applied once it does", "file", s.path)
	}
	s.passes++
	edition := s.cluster.View().Edition().Number()
	found, err := s.examine(ctx, now)
	if ctx.Err() != nil {
		return readEvery
	}
	if err == nil {
		s.failures = 0
		s.report(now, edition, found)
		if found != nil || !s.awaitsLeader(now) {
			s.noteTried()
		}
		return readEvery
	}
	if s.failures++; s.failures >= retryPasses {
		s.report(now, edition, &fault{text: "The policy file " + s.path + " cannot be applied now: " + err.Error(),
			next: cmp.Or(workload.NextOf(err), "run sluice doctor")})
		if s.cluster.View().Policy.Len() > 0 { // The nodes of a new cluster wait for its policy.
			s.noteTried()
		}
	}
	return readEvery
}

// awaitsLeader reports whether a server that has just started should wait for its file to be applied. Its own term
// as the leader begins a moment after its election.
func (s *Service) awaitsLeader(file reading) bool {
	return s.passes < startPasses && holdsDocuments(file.text) && recordIn(s.cluster.View()).Copies[s.Self].Due
}

func readFile(path string) reading {
	if path == "" {
		return reading{}
	}
	info, err := os.Stat(path)
	var text []byte
	switch {
	case err != nil:
	case !info.Mode().IsRegular(): // Reading a pipe would block.
		return reading{failure: "it is not a regular file"}
	case info.Size() > maxBytes:
		return reading{failure: "it is larger than " + workload.FormatBytes(maxBytes)}
	default:
		text, err = os.ReadFile(path)
	}
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return reading{absent: true}
	case err != nil:
		return reading{failure: err.Error()}
	}
	return reading{text: string(text)}
}

// holdsDocuments is false for a text of only comments and separators, which a template may render for an empty value.
func holdsDocuments(text string) bool {
	for line := range strings.Lines(text) {
		line, _, _ = strings.Cut(line, "#")
		if line = strings.TrimSpace(line); line != "" && line != "---" {
			return true
		}
	}
	return false
}

// examine returns what a person must know, or nil. An error is an outage, after which the next pass tries again.
func (s *Service) examine(ctx context.Context, file reading) (*fault, error) {
	if s.path != "" && s.cluster.Leads() {
		if err := s.noteApproval(ctx); err != nil {
			return nil, err
		}
		_ = s.noteRecreated(ctx) // The next pass tries again, and an outage of etcd has its own incident.
	}
	v := s.cluster.View()
	switch {
	case file.failure != "":
		return &fault{text: "The policy file " + s.path + " cannot be read, so the policy stays as it is: " + file.failure,
			next: "let --policy-file name a file that the server's account may read"}, nil
	case !holdsDocuments(file.text):
		return s.checkFirst(ctx, v), nil
	case !v.Has(state.FeatureSharedSettings): // A new cluster agrees on its version within moments.
		return nil, part.NotRaisedError(int(state.FeatureSharedSettings), v.Agreed())
	}
	return s.follow(ctx, file.text)
}
