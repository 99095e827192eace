package device

import (
	"strconv"
	"strings"

	"github.com/sluice-project/sluice/workload"
)

// Division maps a GPU's UUID to its number of shares. The empty key stands for all other GPUs.
type Division map[string]int

// ParseDivision reads entries such as "4" and "GPU-8f6c...=2".
func ParseDivision(entries []string) (Division, error) {
	cut := Division{}
	for _, entry := range entries {
		uuid, count, named := strings.Cut(entry, "=")
		if !named {
			uuid, count = "", entry
		}
		n, err := strconv.Atoi(count)
		if err != nil || n < 1 || n > workload.MaxShares || (named && uuid == "") {
			return nil, workload.Errorf(workload.Invalid, "%q is neither a number from 1 to %d nor UUID=NUMBER", entry, workload.MaxShares)
		}
		if _, twice := cut[uuid]; twice {
			return nil, workload.Errorf(workload.Invalid, "%q: an earlier entry already slices this GPU", entry)
		}
		cut[uuid] = n
	}
	return cut, nil
}

// Of is the number of shares of a card; 1 leaves it whole.
func (c Division) Of(uuid string) int {
	if n, named := c[uuid]; named {
		return n
	}
	return max(c[""], 1)
}

// Divide makes the set list shares instead of the divided GPUs. It must be called before the first
// discovery.
func (s *Set) Divide(cut Division) { s.cut, s.cards = cut, map[string]*card{} }
