package state

import (
	"bytes"
	"encoding/json"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func policyOfTexts(t testing.TB, texts ...string) *config.Set {
	t.Helper()
	if len(texts) == 0 {
		return config.NewSet()
	}
	docs, err := config.Parse("policy.yaml", []byte(strings.Join(texts, "\n---\n")))
	if err != nil {
		t.Fatal(err)
	}
	return config.NewSet(docs...)
}

// deltaTo returns the command that takes a cluster to a policy.
func (c *cluster) deltaTo(policy *config.Set) Command {
	return Command{Policy: PolicyChanged{Revision: c.s.Revision + 1, Documents: policy}.AsDelta(c.s)}
}

func TestDeltasGiveThePolicyOfAWholeCopy(t *testing.T) {
	pool := []string{
		"{kind: Tenant, name: red}", "{kind: Tenant, name: red, guarantee: 2 GPU}", "{kind: Tenant, name: blue}",
		"{kind: Cluster, name: default, maxMoves: 200}", "{kind: Cluster, name: default}",
		"{kind: Wallet, name: w, coin: RVN, address: practice}",
		"{kind: Prices, name: coins, source: whattomine, coins: [RVN]}", "{kind: Prices, name: coins, source: whattomine, coins: [BTC]}", // These imply further documents.
	}
	rapid.Check(t, func(r *rapid.T) {
		c := raisedCluster(t)
		for range 4 {
			policy := policyOfTexts(t, rapid.SliceOfN(rapid.SampledFrom(pool), 0, 1).Draw(r, "first")...)
			for _, text := range rapid.SliceOfN(rapid.SampledFrom(pool), 0, 4).Draw(r, "more") {
				for d := range policyOfTexts(t, text).All() {
					policy = policy.With(config.Edit{Put: &d})
				}
			}
			c.do(c.deltaTo(policy))
			got, _ := json.Marshal(c.s.Policy)
			want, _ := json.Marshal(policy)
			if !bytes.Equal(got, want) {
				r.Fatalf("got the policy %s, want %s", got, want)
			}
		}
	})
}

func TestADeltaHoldsOnlyTheChange(t *testing.T) {
	const red, blue, green = "{kind: Tenant, name: red}", "{kind: Tenant, name: blue}", "{kind: Tenant, name: green}"
	c := raisedCluster(t)
	c.do(c.deltaTo(policyOfTexts(t, red, blue)))
	late, next := c.deltaTo(policyOfTexts(t, red)), c.deltaTo(policyOfTexts(t, red, green))
	data, err := Encode(next)
	if err != nil || bytes.Contains(data, []byte(`"red"`)) || next.Needs() != Version12 {
		t.Errorf("got %s of version %d, %v; want version 12, and nothing of red", data, next.Needs(), err)
	}
	c.do(next)
	if r := c.try(late); r.Kind != workload.Conflict {
		t.Errorf("a delta to an earlier revision: got %+v, want a Conflict", r)
	}
	for name, bad := range map[string][]byte{
		"an unknown field": bytes.Replace(data, []byte(`"tenant":{`), []byte(`"later":1,"tenant":{`), 1),
		"an unknown kind":  []byte(`{"v":12,"policy":{"revision":9,"documents":null,"delta":{"put":[{"kind":"Later","name":"a"}]}}}`),
	} {
		if _, err := Decode(bad); workload.KindOf(err) != workload.Internal {
			t.Errorf("%s: got %v, want Internal", name, err)
		}
	}
}

func TestADeltaNeedsItsBasisAndKnownDocuments(t *testing.T) {
	newCluster(t).refuses("has no documents", Command{Policy: &PolicyChanged{Delta: &config.Delta{}}})
	data, err := Encode(Command{Policy: &PolicyChanged{Delta: &config.Delta{Put: []config.Document{{Kind: "Future", Name: "x"}}}}})
	expect.NoError(t, err)
	if _, err := Decode(data); err == nil {
		t.Error("got no error, want one for a document without a body")
	}
}
