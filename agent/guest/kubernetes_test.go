package guest

import (
	"context"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sluice-project/sluice/test/expect"
)

func kubernetesWith(node, pods string, calls *[]string) *kubernetes {
	return &kubernetes{name: "n1", seen: map[string]time.Time{}, kubectl: scripted(map[string]string{"/nodes/": node, "/pods?": `{"items":[` + pods + `]}`}, calls)}
}

func TestWhenAKubernetesNodeIsAvailable(t *testing.T) {
	for _, c := range []struct {
		old, replacement string
		want             Node
	}{
		{"", "", Node{}},
		{Taint, "other", Node{Open: true}},
		{"NoSchedule", "PreferNoSchedule", Node{Open: true}},
		{`"spec":{`, `"spec":{"unschedulable":true,`, Node{Unavailable: "the node is cordoned"}},
		{"True", "Unknown", Node{Unavailable: "the node is not ready"}},
		{`"4"`, `"0"`, Node{Unavailable: "the node has no allocatable nvidia.com/gpu"}},
	} {
		got, err := kubernetesWith(strings.Replace(kubeNodeJSON, c.old, c.replacement, 1), "", nil).Inspect(t.Context())
		expect.NoError(t, err)
		expect.Equal(t, c.replacement, got, c.want)
	}
	_, err := kubernetesWith("<html>", "", nil).Inspect(t.Context())
	expect.Equal(t, "a proxy's page is refused", err != nil, true)
}

func TestOnlyPodsWithGPUsAreWork(t *testing.T) {
	k := kubernetesWith(kubeNodeJSON, `{"metadata":{"uid":"dns"}},
{"metadata":{"uid":"1","namespace":"x","name":"a"},"spec":{"containers":[{"resources":{"requests":{"nvidia.com/gpu":"2"}}}]}},
{"metadata":{"uid":"2","namespace":"x","name":"b","deletionTimestamp":"now"},"spec":{"resourceClaims":[{}]}}`, nil)
	k.seen["old"], k.seen["recent"] = time.Now().Add(-time.Hour), time.Now()
	got, err := k.Inspect(t.Context())
	expect.NoError(t, err)
	expect.Equal(t, "work", got.Work, []Work{{ID: "1", Name: "x/a", GPUs: 2}, {ID: "2", Name: "x/b", GPUs: 1, Leaving: true}})
	expect.Equal(t, "the pods that a fence kills", slices.Sorted(maps.Keys(k.seen)), []string{"1", "2", "recent"})
}

func TestClosingTaintsTheNode(t *testing.T) {
	var calls []string
	expect.NoError(t, kubernetesWith("{}", "", &calls).Close(t.Context()))
	expect.Equal(t, "calls", calls, []string{`patch node n1 --type=json --patch [{"op":"test","path":"/spec/taints","value":null},` +
		`{"op":"add","path":"/spec/taints","value":[{"key":"sluice/closed","effect":"NoSchedule"}]}]`})
}

func TestOnlyAnUrgentEvictionDeletesAPod(t *testing.T) {
	const evicts = `create --raw /api/v1/namespaces/x/pods/a/eviction -f - {"apiVersion":"policy/v1",` +
		`"deleteOptions":{"apiVersion":"v1","kind":"DeleteOptions","preconditions":{"uid":"1"}},"kind":"Eviction","metadata":{"name":"a","namespace":"x"}}`
	const deletes = `delete --raw /api/v1/namespaces/x/pods/a -f - {"apiVersion":"v1","gracePeriodSeconds":1,"kind":"DeleteOptions","preconditions":{"uid":"1"}}`
	for c, want := range map[struct{ leaving, urgent bool }]string{{false, false}: evicts, {true, false}: "", {true, true}: deletes} {
		var calls []string
		expect.NoError(t, kubernetesWith("", "", &calls).Evict(t.Context(), []Work{{ID: "1", Name: "x/a", Leaving: c.leaving}}, c.urgent))
		expect.Equal(t, fmt.Sprintf("%+v", c), strings.Join(calls, ";"), want)
	}
	k := &kubernetes{kubectl: func(context.Context, string, ...string) ([]byte, error) { return nil, errSilent }}
	expect.Equal(t, "a refusal", fmt.Sprint(k.Evict(t.Context(), []Work{{Name: "x/a"}}, false)), "pod x/a: silent")
}

func TestNodeSelectorOperators(t *testing.T) {
	for text, want := range map[string]bool{
		"rank In 4 5": true, "rank In 4": false, "zone In ": false, "rank NotIn 4": true, "rank NotIn 5": false, "zone NotIn ": true,
		"rank Gt 4": true, "rank Gt 5": false, "rank Gt 6": false, "rank Lt 6": true, "rank Lt 5": false, "rank Lt 4": false,
		"zone Lt 6": false, "rank Gt x": false, "rank Gt": false, "zone DoesNotExist": true,
	} {
		f := strings.Split(text, " ")
		expect.Equal(t, text, requirement{f[0], f[1], f[2:]}.metBy(map[string]string{"rank": "5"}), want)
	}
	expect.Equal(t, "an empty term", new(kubeNode).matches(selectorTerm{}), false)
}

func TestTolerations(t *testing.T) {
	for o, want := range map[toleration]bool{
		{Operator: "Exists"}: true, {Key: "k", Value: "v", Effect: "NoSchedule"}: true,
		{Key: "other", Value: "v"}: false, {Key: "k", Value: "v", Effect: "NoExecute"}: false,
	} {
		expect.Equal(t, fmt.Sprint(o), taint{Key: "k", Value: "v", Effect: "NoSchedule"}.toleratedBy(o), want)
	}
}

func TestAPodFitsOnlyWhereItsVolumesAre(t *testing.T) {
	const pods = `{"items":[{"metadata":{"namespace":"x"},"spec":{"tolerations":[{"operator":"Exists"}],"resourceClaims":[{}],
"volumes":[{"emptyDir":{}},{"persistentVolumeClaim":{"claimName":"data"}}]}}]}`
	claim := func(spec string) string {
		return `{"items":[{"metadata":{"namespace":"x","name":"data"},"spec":{` + spec + `}}]}`
	}
	on := func(model string) string {
		return `{"items":[{"metadata":{"name":"v"},"status":{"phase":"Available"},"spec":{"storageClassName":"local","nodeAffinity":{"required":` +
			`{"nodeSelectorTerms":[{"matchExpressions":[{"key":"model","operator":"In","values":["` + model + `"]}]}]}}}}]}`
	}
	for name, c := range map[string]struct{ claims, volumes, want string }{
		"bound here":        {claim(`"volumeName":"v"`), on("h100"), "1x1"},
		"bound elsewhere":   {claim(`"volumeName":"v"`), on("a100"), "no"},
		"free here":         {claim(`"storageClassName":"local"`), on("h100"), "1x1"},
		"free elsewhere":    {claim(`"storageClassName":"local"`), on("a100"), "no"},
		"to be provisioned": {claim(`"storageClassName":"net"`), on("a100"), "1x1"},
		"no such claim":     {`{}`, on("h100"), "no"},
		"unreadable":        {"Forbidden", on("a100"), "1x1"},
	} {
		answers := map[string]string{"/nodes/": kubeNodeJSON, "/pods?": pods, "/persistentvolumeclaims?": c.claims, "/persistentvolumes?": c.volumes}
		fits, err := (&kubernetes{name: "n1", kubectl: scripted(answers, nil)}).Queue(t.Context(), 4)
		expect.NoError(t, err)
		expect.Equal(t, name, verdict(fits), c.want)
	}
}

const gpuContainer = `{"resources":{"requests":{"nvidia.com/gpu":"1"}}}`

func TestKubernetesIsAskedOnlyForUnfinishedPodsOfTheNodeOrOfNone(t *testing.T) {
	selector := func(node string) string {
		return url.QueryEscape("spec.nodeName=" + node + ",status.phase!=Succeeded,status.phase!=Failed")
	}
	k := &kubernetes{name: "n1", kubectl: scripted(map[string]string{"/nodes/": kubeNodeJSON, selector("n1"): "{}"}, new([]string))}
	_, err := k.Inspect(t.Context())
	expect.NoError(t, err)
	k.kubectl = scripted(map[string]string{selector(""): "{}"}, new([]string)) // The node is known by now.
	_, err = k.Queue(t.Context(), 4)
	expect.NoError(t, err)
}

func TestAnUnreadableNodeHasNoQueueAndIsNotChanged(t *testing.T) {
	k := kubernetesWith("<html>", "", nil)
	_, err := k.Queue(t.Context(), 4)
	expect.Equal(t, "Queue fails", err != nil, true)
	expect.Equal(t, "Close fails", k.Close(t.Context()) != nil, true)
}

func TestWhichPodsAskForANodeWithTwoUsableGPUs(t *testing.T) {
	node := strings.ReplaceAll(kubeNodeJSON, "NoSchedule", "PreferNoSchedule")
	for name, c := range map[string]struct {
		containers               int
		metadata, selector, want string
	}{
		"two containers":  {2, "", "", "1x2"},
		"three":           {3, "", "", "no"},
		"deleted":         {1, `"deletionTimestamp":"now"`, "", "no"},
		"a missing label": {1, "", `"zone":""`, "no"},
	} {
		containers := strings.Join(slices.Repeat([]string{gpuContainer}, c.containers), ",")
		text := fmt.Sprintf(`{"metadata":{%s},"spec":{"nodeSelector":{%s},"containers":[%s]}}`, c.metadata, c.selector, containers)
		fits, err := kubernetesWith(node, text, nil).Queue(t.Context(), 2)
		expect.NoError(t, err)
		expect.Equal(t, name, verdict(fits), c.want)
	}
}

func TestEvictionsRunEightAtATime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k := &kubernetes{kubectl: func(context.Context, string, ...string) ([]byte, error) {
			time.Sleep(time.Second)
			return nil, nil
		}}
		began := time.Now()
		expect.NoError(t, k.Evict(t.Context(), make([]Work, 9), false))
		expect.Equal(t, "nine take", time.Since(began), 2*time.Second)
	})
}

func TestAnAbsurdQuantityIsZero(t *testing.T) {
	for _, text := range []string{"-1", "NaN", "1e30", "1e999", "x"} {
		expect.Equal(t, text, quantity(text), 0)
	}
}
