package state

import (
	"maps"

	"github.com/sluice-project/sluice/workload"
)

// Secret is a value that jobs get by name, as the servers sealed it: the state, its
// snapshots, the history and backups hold nothing else of it. Either a tenant has it,
// for all its jobs, or a person, for those that they submit. With neither it is the policy's.
type Secret struct {
	Name    string              `json:"name"`
	Tenant  workload.TenantName `json:"tenant,omitempty"`
	Person  string              `json:"person,omitempty"`
	Sealed  []byte              `json:"sealed,omitempty"`
	Version int64               `json:"version,omitempty"` // counts how often it was set
	By      string              `json:"by,omitempty"`
	At      workload.Instant    `json:"at,omitempty"` // real clock
}

// Key is the secret's place among all: no tenant's and no person's name holds a slash
// before the last one.
func (s Secret) Key() string { return string(s.Tenant) + "/" + s.Name + "/" + s.Person }

// OfPolicy reports that documents name the secret, and no job gets it.
func (s Secret) OfPolicy() bool { return s.Tenant == "" && s.Person == "" }

// Changed is the command that gives the secret a sealed value, or removes it without one.
func (s Secret) Changed(sealed []byte) *SecretChanged {
	return &SecretChanged{Name: s.Name, Tenant: s.Tenant, Person: s.Person, Policy: s.OfPolicy(), Sealed: sealed}
}

// SecretChanged sets a secret, or removes it where nothing is sealed.
type SecretChanged struct {
	Name   string              `json:"name"`
	Tenant workload.TenantName `json:"tenant,omitempty"`
	Person string              `json:"person,omitempty"`
	Policy bool                `json:"policy,omitempty" since:"11"` // instead of a tenant or a person
	Sealed []byte              `json:"sealed,omitempty"`
	// Over is the version in whose place it comes, of a value that was sealed anew: it
	// must not undo one that was set meanwhile. 0 = whichever there is.
	Over int64 `json:"over,omitempty"`
}

// SecretsKept bounds how many secrets a cluster has, as each is in every snapshot.
const SecretsKept = 2000

func (s *State) applySecret(c SecretChanged, by string) Result {
	n := Secret{Name: c.Name, Tenant: c.Tenant, Person: c.Person, Sealed: c.Sealed, By: by, At: s.Wall}
	old, known := s.Secrets[n.Key()]
	switch {
	case !workload.ValidName(c.Name) || (c.Tenant != "" && c.Person != "") || c.Policy != (c.Tenant == "" && c.Person == ""):
		return refuse(workload.Errorf(workload.Invalid, "%q is not a secret of one tenant or one person", c.Name))
	case !known && (c.Sealed == nil || c.Over != 0):
		return refuse(workload.Errorf(workload.NotFound, "there is no secret %s", c.Name).Hint("sluice secret list"))
	case c.Over != 0 && c.Over != old.Version:
		return refuse(workload.Errorf(workload.Conflict, "secret %s was set anew meanwhile", c.Name))
	case !known && len(s.Secrets) >= SecretsKept:
		return refuse(workload.Errorf(workload.Exhausted, "the cluster has %d secrets, and keeps no more", SecretsKept).Hint("sluice secret delete NAME"))
	}
	secrets := maps.Clone(s.Secrets) // views share the old one
	switch {
	case c.Sealed == nil:
		delete(secrets, n.Key())
	case secrets == nil:
		secrets = map[string]Secret{}
		fallthrough
	default:
		n.Version = old.Version + 1
		if c.Over != 0 { // the value is the same
			n.Version, n.By, n.At = old.Version, old.By, old.At
		}
		secrets[n.Key()] = n
	}
	s.Secrets = secrets
	return Result{}
}

// SecretFor finds what a job gets by a name: its submitter's own secret, else that of its
// tenant.
func (s *State) SecretFor(name string, tenant workload.TenantName, person string) (Secret, bool) {
	if own, ok := s.Secrets[Secret{Name: name, Person: person}.Key()]; ok && person != "" {
		return own, true
	}
	ours, ok := s.Secrets[Secret{Name: name, Tenant: tenant}.Key()]
	return ours, ok && !ours.OfPolicy()
}
