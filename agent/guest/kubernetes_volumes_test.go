package guest

import (
	"encoding/json"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sluice-project/sluice/test/expect"
)

func TestAClaimReachesOnlyItsOwnVolumeOrAFreeOne(t *testing.T) {
	var s storage
	expect.NoError(t, json.Unmarshal([]byte(`{"items":[
{"metadata":{"namespace":"x","name":"near"},"spec":{"volumeName":"taken"}},
{"metadata":{"namespace":"x","name":"far"},"spec":{"volumeName":"far","storageClassName":"spare"}},
{"metadata":{"namespace":"x","name":"unbound"}}]}`), &s.claims))
	expect.NoError(t, json.Unmarshal([]byte(`{"items":[
{"metadata":{"name":"taken"},"status":{"phase":"Bound"}},
{"metadata":{"name":"spare"},"status":{"phase":"Available"},"spec":{"storageClassName":"spare"}},
{"metadata":{"name":"far"},"status":{"phase":"Available"},"spec":{"nodeAffinity":{"required":{}}}}]}`), &s.volumes))
	for claim, want := range map[string]bool{"x/near": true, "y/near": false, "x/far": false, "x/unbound": false} {
		namespace, name, _ := strings.Cut(claim, "/")
		expect.Equal(t, claim, s.reaches(&kubeNode{}, namespace, name), want)
	}
}

func TestTheListsOfVolumesServeForTenSeconds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var p pod
		expect.NoError(t, json.Unmarshal([]byte(`{"spec":{"volumes":[{"persistentVolumeClaim":{"claimName":"data"}}]}}`), &p))
		k := &kubernetes{kubectl: scripted(map[string]string{"": "{}"}, nil)}
		expect.Equal(t, "without the claim", k.reachesVolumes(t.Context(), &kubeNode{}, p), false)
		k.kubectl = failingAt("/persistentvolumes?", k.kubectl)
		time.Sleep(storageTTL)
		expect.Equal(t, "by the old lists", k.reachesVolumes(t.Context(), &kubeNode{}, p), false)
		time.Sleep(time.Nanosecond)
		expect.Equal(t, "without a list", k.reachesVolumes(t.Context(), &kubeNode{}, p), true)
	})
}
