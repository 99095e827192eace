package backup

import (
	"slices"
	"strings"
	"time"

	"github.com/sluice-project/sluice/workload"
)

// clockSlack is how far ahead of this machine's clock a backup may be dated.
const clockSlack = time.Hour

// Newest chooses among the scheduled backups of one place. A clusterID that is not empty limits the choice to
// that cluster. Newest never guesses: the error is of kind Conflict if a person must choose, and NotFound
// if there is nothing to choose from.
func Newest(names []Name, clusterID string, now time.Time) (Name, error) {
	if len(names) == 0 {
		return Name{}, workload.Errorf(workload.NotFound, "the location holds no scheduled backup")
	}
	names = slices.SortedStableFunc(slices.Values(names), func(a, b Name) int { return b.Taken.Compare(a.Taken) })
	var heads []Name // It holds the newest backup of each series.
	seen := map[Owner]bool{}
	for _, n := range names {
		wanted := n.ClusterID != "" && (clusterID == "" || n.ClusterID == clusterID)
		if wanted && !seen[n.Owner] {
			seen[n.Owner], heads = true, append(heads, n)
		}
	}
	switch {
	case len(heads) > 1:
		return Name{}, workload.Errorf(workload.Conflict, "the location holds %d series of backups, of different clusters or from before and after a restore; the newest of each: %s", len(heads), firstNames(heads))
	case len(heads) == 1 && heads[0].Taken.After(now.Add(clockSlack)):
		return Name{}, workload.Errorf(workload.Conflict, "backup %s is dated in the future, so the names do not tell which is the newest", heads[0])
	case len(heads) == 1:
		return heads[0], nil
	}
	if i := slices.IndexFunc(names, func(n Name) bool { return n.ClusterID == "" }); i >= 0 {
		return Name{}, workload.Errorf(workload.Conflict, "backup %s is from an earlier release, whose file names do not identify the cluster", names[i])
	}
	return Name{}, workload.Errorf(workload.NotFound, "the location holds backups of other clusters, and none with the id %s", clusterID)
}

func firstNames(names []Name) string {
	const most = 5
	var texts []string
	for _, n := range names[:min(len(names), most)] {
		texts = append(texts, n.String())
	}
	return strings.Join(texts, ", ")
}
