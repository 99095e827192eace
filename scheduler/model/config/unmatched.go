package config

import (
	"fmt"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/workload"
)

// Unmatched names the algorithms in edited documents that the other kinds lack, so that nothing is
// mined by them. Such a policy is valid, as the other document may come later. It also names the
// miners that would not send a pool's password.
func Unmatched(s *Set, edits []Edit) (notes []string) {
	for _, e := range edits {
		if e.Put != nil {
			notes = append(notes, e.Put.Unmatched(s)...)
			for _, note := range e.Put.unsentPasswords(s) {
				if !slices.Contains(notes, note) {
					notes = append(notes, note)
				}
			}
		}
	}
	return notes
}

// Unmatched returns the notes for one document. Profiles and miners list more algorithms than a
// cluster has coins for, so a note needs a near miss, or a document with no match at all.
func (d Document) Unmatched(s *Set) (notes []string) {
	lack := func(kind Kind, format string) {
		var known []string
		for other := range s.OfKind(kind) {
			known = append(known, other.algorithms()...)
		}
		some := slices.ContainsFunc(d.algorithms(), func(a string) bool { return slices.Contains(known, a) })
		var unlike []string // They share one note, as a miner may have a dozen.
		for _, a := range d.algorithms() {
			near := nearAlgorithm(a, known)
			if len(known) == 0 || slices.Contains(known, a) || (some && normalizeAlgorithm(near) != normalizeAlgorithm(a)) {
				continue
			}
			if near == "" {
				unlike = append(unlike, a)
				continue
			}
			notes = append(notes, d.Key().String()+": "+fmt.Sprintf(format, a)+"; did you mean "+near+"?")
		}
		if len(unlike) > 0 {
			notes = append(notes, d.Key().String()+": "+fmt.Sprintf(format, strings.Join(unlike, ", ")))
		}
	}
	if d.Coin != nil {
		lack(KindMiner, "no miner computes %s")
		lack(KindDeviceProfile, "no profile has a mode for %s")
	} else if d.Miner != nil || d.DeviceProfile != nil {
		lack(KindCoin, "no coin is mined by %s")
	}
	return notes
}

// algorithms lists the algorithms that a document names, each once.
func (d Document) algorithms() (names []string) {
	switch {
	case d.Coin != nil:
		names = []string{d.Coin.Algorithm}
	case d.Miner != nil:
		names = slices.Clone(d.Miner.Algorithms)
	case d.DeviceProfile != nil:
		for _, m := range d.DeviceProfile.Modes {
			names = append(names, m.Algorithm)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// nearAlgorithm is the known name that differs from a name by its dashes, its case and one letter.
func nearAlgorithm(name string, known []string) string {
	best, least := "", 2
	for _, k := range known {
		if d := workload.Distance(normalizeAlgorithm(name), normalizeAlgorithm(k)); d < least {
			best, least = k, d
		}
	}
	return best
}

func normalizeAlgorithm(name string) string {
	return strings.ToLower(strings.NewReplacer("-", "", "_", "", " ", "").Replace(name))
}
