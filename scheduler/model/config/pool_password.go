package config

import (
	"fmt"
	"slices"
	"strings"
	"unicode"

	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/mining"
)

// poolPassword refuses a password that was masked for its reader, or that no miner can take.
func (v *validator) poolPassword(p *Pool) {
	switch {
	case p.Password == "":
	case strings.Trim(p.Password, "*") == "":
		v.bad("password", "is masked; write the pool's password, or read the policy as an operator")
	case strings.ContainsFunc(p.Password, unicode.IsControl):
		v.bad("password", "has a control character; write it on one line")
	}
}

// WithoutPasswords masks the passwords of the Pools in a text of documents.
func WithoutPasswords(text string) string {
	if !strings.Contains(text, "password") {
		return text
	}
	docs, err := Parse("", []byte(text))
	if err != nil {
		return workload.Masked // Nobody can tell where the password stands.
	}
	if !slices.ContainsFunc(docs, Document.HasPassword) {
		return text
	}
	rendered := make([]string, len(docs))
	for i, d := range docs {
		if d.HasPassword() {
			masked := *d.Pool
			masked.Password = workload.Masked
			d.Pool = &masked
		}
		rendered[i] = string(Render(d))
	}
	return strings.Join(rendered, "---\n")
}

// HasPassword reports whether a document is a Pool with a password.
func (d Document) HasPassword() bool { return d.Pool != nil && d.Pool.Password != "" }

// maskPassword hides the values of a changed password. Previews and the audit trail show that it
// changed, and no more.
func maskPassword(key Key, fields []FieldChange) []FieldChange {
	for i, f := range fields {
		if key.Kind != KindPool || f.Path != "password" {
			continue
		}
		if f.Old != "" {
			fields[i].Old = workload.Masked
		}
		if f.New != "" {
			fields[i].New = workload.Masked
		}
	}
	return fields
}

// NamesPoolPassword reports whether a Miner has the placeholder that servers before version 12 refuse.
func (s *Set) NamesPoolPassword() bool {
	for d := range s.OfKind(KindMiner) {
		if d.Miner != nil && mining.NamesPassword(d.Miner.Args) {
			return true
		}
	}
	return false
}

// unsentPasswords names the miners that would not send a Pool's password, if the document is that
// Pool or that Miner.
func (d Document) unsentPasswords(s *Set) (notes []string) {
	if !d.HasPassword() && d.Miner == nil {
		return nil
	}
	for pool := range s.OfKind(KindPool) {
		if !pool.HasPassword() {
			continue
		}
		for _, order := range s.MinersOf(&Wallet{Coin: pool.Pool.Coin}) {
			miner := Key{KindMiner, order.Miner}
			if (d.Key() == pool.Key() || d.Key() == miner) && !mining.TakesPassword(order.Command) {
				notes = append(notes, fmt.Sprintf("%s does not send the password of %s; write {pool.password} in its args", miner, pool.Key()))
			}
		}
	}
	return notes
}
