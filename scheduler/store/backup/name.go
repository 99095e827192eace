package backup

import (
	"strconv"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload/pattern"
)

// Owner tells whose files in a shared place are. A cluster counts and removes only its own.
type Owner struct {
	ClusterID string // It is empty for the files of earlier releases, which nobody removes.
	// Restored is the Unix time of the cluster's last restore, or 0. A restored cluster is a new owner, as it may
	// be a drill beside the original, or may have been restored from the wrong backup.
	Restored int64
}

// OwnerOf returns the owner of the files that a cluster writes now.
func OwnerOf(clusterID string, v *state.View) Owner {
	o := Owner{ClusterID: clusterID}
	if n := len(v.Revived); n > 0 {
		o.Restored = v.Revived[n-1].At.Time().Unix()
	}
	return o
}

// Name is the file name of a scheduled backup. The names of one cluster sort by time.
type Name struct {
	Cluster string
	Taken   time.Time
	Owner
}

// NamePrefix begins the name of every scheduled backup.
const NamePrefix = "sluice-"

const nameStamp = "20060102T150405Z"

func (n Name) String() string {
	text := NamePrefix + n.Cluster + "-" + n.Taken.UTC().Format(nameStamp)
	if n.ClusterID != "" {
		text += "-" + n.ClusterID
	}
	if n.Restored != 0 {
		text += "-r" + strconv.FormatInt(n.Restored, 10)
	}
	return text + ".backup"
}

var nameForm = pattern.New(`^` + NamePrefix + `([a-z0-9-]+)-(\d{8}T\d{6}Z)(?:-([0-9a-f]{12})(?:-r([1-9]\d{0,17}))?)?\.backup$`)

// ParseName reports false for a name that no schedule produced. Such files belong to people.
func ParseName(text string) (Name, bool) {
	parts := nameForm.FindStringSubmatch(text)
	if parts == nil {
		return Name{}, false
	}
	taken, err := time.Parse(nameStamp, parts[2])
	restored, _ := strconv.ParseInt(parts[4], 10, 64) // It is 0 if the part is absent.
	return Name{Cluster: parts[1], Taken: taken, Owner: Owner{ClusterID: parts[3], Restored: restored}}, err == nil
}

// Scheduled returns the names that a schedule produced, in the given order.
func Scheduled(files []string) []Name {
	var names []Name
	for _, file := range files {
		if name, ok := ParseName(file); ok {
			names = append(names, name)
		}
	}
	return names
}
