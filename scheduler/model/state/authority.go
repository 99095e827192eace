package state

import (
	"slices"

	"github.com/sluice-project/sluice/workload"
)

// AuthorityStep is a step in the rotation of the certificate authority.
type AuthorityStep string

const (
	// AuthorityTrusted makes machines trust the new authority, while the old one still issues.
	AuthorityTrusted AuthorityStep = "trusted"
	// AuthorityUsed makes the new authority issue, and renew every certificate.
	AuthorityUsed AuthorityStep = "used"
	// AuthorityDropped ends the trust in the old authority.
	AuthorityDropped AuthorityStep = "dropped"
	// AuthorityKept is not part of a rotation. It says which servers hold the key.
	AuthorityKept AuthorityStep = "kept"
)

// AuthorityChanged records one step of a rotation.
type AuthorityChanged struct {
	Step AuthorityStep `json:"step"`
	// The first step sets these: the new authority's certificate (DER), its key, sealed for servers,
	// and the certificate of the old authority.
	CA   []byte `json:"ca,omitempty"`
	Key  []byte `json:"key,omitempty"`
	From []byte `json:"from,omitempty"`
	// Keepers are the servers that hold the key. If it is empty, all do.
	Keepers []string `json:"keepers,omitempty"`
}

// Authority is the newest certificate authority, which may not issue yet.
type Authority struct {
	AuthorityChanged
	Since workload.Instant `json:"since"`          // It uses the real clock.
	Past  [][]byte         `json:"past,omitempty"` // Dropped certificates still verify what they signed.
}

// applyAuthority refuses to skip a step, because machines need each step to get through the next.
func (s *State) applyAuthority(c AuthorityChanged) Result {
	a := s.Authority
	if c.Step == AuthorityKept {
		a.Keepers = c.Keepers
		s.Authority = a
		return Result{}
	}
	before := map[AuthorityStep][]AuthorityStep{
		AuthorityTrusted: {"", AuthorityDropped}, AuthorityUsed: {AuthorityTrusted}, AuthorityDropped: {AuthorityUsed},
	}[c.Step]
	switch {
	case !slices.Contains(before, a.Step):
		return refuse(workload.Errorf(workload.Conflict, "cannot move the certificate authority rotation to step %q: the current step is %q", c.Step, a.Step).Hint("sluice cluster authority"))
	case c.Step == AuthorityTrusted && (len(c.CA) == 0 || len(c.Key) == 0 || len(c.From) == 0):
		return refuse(workload.Errorf(workload.Invalid, "the next certificate authority lacks a certificate or its key"))
	case c.Step == AuthorityTrusted:
		c.Keepers = a.Keepers
		a.AuthorityChanged = c
	case c.Step == AuthorityDropped:
		a.Past = append(slices.Clip(a.Past), a.From)
	}
	a.Step, a.Since = c.Step, s.Wall
	s.Authority = a
	return Result{}
}
