package identity

import (
	"crypto/sha256"
	"encoding/hex"

	"github.com/sluice-project/sluice/workload"
)

// ClusterID tells a cluster from all others, also from those of the same name. It is no secret. It follows
// from the authority's first key, so it outlives a replacement of the authority and a restore.
func (ca *CA) ClusterID() (string, error) {
	root, err := ca.Derive(ForSecrets) // Servers without the authority's key have this one too.
	if err != nil {
		return "", err
	}
	sum := sha256.Sum256(append([]byte("sluice cluster id\x00"), root...))
	return hex.EncodeToString(sum[:6]), nil
}

// ClusterIDIn returns the id of the cluster whose authority lies in a directory, or "" if none does.
func ClusterIDIn(caDir string) (string, error) {
	ca, err := LoadCA(caDir)
	if workload.KindOf(err) == workload.NotFound {
		return "", nil
	}
	if err != nil {
		return "", err
	}
	return ca.ClusterID()
}
