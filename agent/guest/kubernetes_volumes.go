package guest

import (
	"context"
	"slices"
	"time"
)

// storageTTL is how long the lists of claims and volumes serve. They are read only while a pod with a claim waits.
const storageTTL = 10 * time.Second

// storage is the cluster's claims and volumes, as last read.
type storage struct {
	readAt  time.Time
	known   bool
	claims  struct{ Items []volumeClaim }
	volumes struct{ Items []volume }
}

type volumeClaim struct {
	Metadata metadata
	Spec     struct{ VolumeName, StorageClassName string }
}

type volume struct {
	Metadata metadata
	Spec     struct {
		StorageClassName string
		NodeAffinity     struct{ Required *nodeSelector }
	}
	Status struct{ Phase string }
}

// reachesVolumes reports whether a pod can have all its volumes on the node. If the lists cannot be read, as under
// the rights of an earlier release, every node may do.
func (k *kubernetes) reachesVolumes(ctx context.Context, node *kubeNode, p pod) bool {
	for _, v := range p.Spec.Volumes {
		name := v.PersistentVolumeClaim.ClaimName
		if name == "" {
			continue
		}
		if s := &k.storage; time.Since(s.readAt) > storageTTL {
			*s = storage{readAt: time.Now()}
			s.known = k.get(ctx, "/api/v1/persistentvolumeclaims?resourceVersion=0", &s.claims) == nil &&
				k.get(ctx, "/api/v1/persistentvolumes?resourceVersion=0", &s.volumes) == nil
		}
		if k.storage.known && !k.storage.reaches(node, p.Metadata.Namespace, name) {
			return false
		}
	}
	return true
}

// reaches reports whether a claim's volume suits the node. An unbound claim needs one of its class's free volumes.
// If the class has none, a provisioner may make one anywhere.
func (s *storage) reaches(node *kubeNode, namespace, name string) bool {
	i := slices.IndexFunc(s.claims.Items, func(c volumeClaim) bool { return c.Metadata.Namespace == namespace && c.Metadata.Name == name })
	if i < 0 {
		return false
	}
	claim, anywhere := s.claims.Items[i].Spec, true
	for _, v := range s.volumes.Items {
		free := claim.VolumeName == "" && v.Status.Phase == "Available" && v.Spec.StorageClassName == claim.StorageClassName
		if !free && v.Metadata.Name != claim.VolumeName {
			continue
		}
		if node.selectedBy(v.Spec.NodeAffinity.Required) {
			return true
		}
		anywhere = false
	}
	return anywhere
}
