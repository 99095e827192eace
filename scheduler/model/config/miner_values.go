package config

import "github.com/sluice-project/sluice/workload/mining"

// MapsMinerValues reports whether a miner's arguments map placeholder values to its own spellings.
// Servers before version 7 would pass such arguments on unexpanded.
func (s *Set) MapsMinerValues() bool {
	for d := range s.OfKind(KindMiner) {
		if mining.Chooses(d.Miner.Args) {
			return true
		}
	}
	return false
}
