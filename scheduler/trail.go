package scheduler

import (
	"context"
	"encoding/base64"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/api"
	"github.com/sluice-project/sluice/scheduler/audit"
	"github.com/sluice-project/sluice/scheduler/books/trail"
	"github.com/sluice-project/sluice/scheduler/identity"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

// keepTrail writes what people changed, and fills in from the history what the trail did
// not follow: all of it on the first start of a server that has one.
func (s *Server) keepTrail(ctx context.Context) error {
	kept := s.machine.trail
	if upTo := kept.Missing(); upTo > 0 && s.historyComplete() {
		if err := s.fillTrail(ctx, upTo); err != nil {
			return err
		}
	}
	if !kept.Pending() {
		return nil
	}
	return kept.Sync()
}

// fillTrail plays the history up to an entry, and enters what people changed by it.
func (s *Server) fillTrail(ctx context.Context, upTo uint64) error {
	kept, turns := s.machine.trail, turns{time.Now()}
	s.log.Info("reading the history into the trail of changes", "up to entry", upTo)
	var found []audit.Entry
	err := s.replay(ctx, state.New(), upTo, func(_ uint64, changes []audit.Entry) error {
		if found = append(found, changes...); len(found) >= fillRows {
			if err := kept.Fill(found); err != nil {
				return err
			}
			found = nil
		}
		turns.rest(ctx)
		return nil
	})
	if err != nil {
		return err
	}
	if err := kept.Fill(found); err != nil {
		return err
	}
	return kept.Filled(upTo)
}

// compareTrail says whether the trail tells what the history does; "" where it does, or is
// not complete yet.
func (s *Server) compareTrail(ctx context.Context, changes *trail.Digest, upTo uint64) (string, error) {
	if s.machine.trail.Missing() > 0 {
		return "", nil
	}
	digest, err := s.machine.trail.Digest(ctx, upTo)
	if err != nil || digest == changes.String() {
		return "", err
	}
	return "the list of changes on this server is not what the history tells: stop the server, remove books/trail.db and start it, which makes the list anew", nil
}

// note puts into the history what a person did to the servers themselves. It is done
// already: what cannot be noted is in the server's log.
func (s *Server) note(ctx context.Context, what, kind, name string) {
	if s.machine.View().AtVersion4() {
		return // not every server can read it yet
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), noteWithin)
	defer cancel()
	c := state.Command{Request: api.RequestID(ctx, "", "note"), Actor: identity.CallerFrom(ctx).Actor(), Via: api.Via(ctx), Noted: &state.DeedNoted{What: what, Kind: kind, Name: name}}
	if _, _, err := s.Propose(ctx, c); err != nil {
		s.log.Error("the history lacks what a person did", "what", what, "kind", kind, "name", name, "by", c.Actor, "err", err)
	}
}

// noteWithin bounds how long the answer waits for that.
const noteWithin = 2 * time.Second

func (c *core) Changes() *trail.Trail { return c.machine.trail }

// SignHead signs the newest entry of the history.
func (c *core) SignHead() *sluicev1.AuditHead {
	head := c.history.Head()
	m := &sluicev1.AuditHead{Cluster: c.trust.Cluster, LogIndex: head.Index, Hash: head.Hash.String(), AtMs: int64(Wall()), Server: c.conf.ID}
	c.signHead(m)
	return m
}

func (c *core) signHead(m *sluicev1.AuditHead) {
	m.Signature = base64.StdEncoding.EncodeToString(c.planKey.Load().SignHead(api.HeadText(m)))
}

// CheckHead looks for an entry that was signed before.
func (c *core) CheckHead(m *sluicev1.AuditHead) (string, error) {
	if m.GetCluster() != c.trust.Cluster {
		return "", workload.Errorf(workload.Invalid, "head: is of cluster %.80q, not of %s", m.GetCluster(), c.trust.Cluster)
	}
	signature, err := base64.StdEncoding.DecodeString(m.GetSignature())
	if err != nil {
		return "", workload.Errorf(workload.Invalid, "head: its signature is not base64")
	}
	if err := c.trust.Also(c.machine.View().Authority.Past...).VerifyHead(api.HeadText(m), signature, time.UnixMilli(m.GetAtMs())); err != nil {
		return "", workload.Errorf(workload.Invalid, "head: no server of this cluster signed it: %w", err)
	}
	for e, err := range c.history.Read(m.GetLogIndex() - 1) {
		switch {
		case err != nil:
			return "", err
		case e.Index == m.GetLogIndex() && e.Hash.String() == m.GetHash():
			return "", nil
		}
		return "entry " + workload.JobID(m.GetLogIndex()).String() + " is not the one that was signed: the history was written anew since", nil
	}
	return "the history ends before entry " + workload.JobID(m.GetLogIndex()).String() + ", which was signed: its tail is missing", nil
}
