package change

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// shadowKinds are the kinds of document allowed in a shadow policy. They name no file, address or secret.
var shadowKinds = []config.Kind{config.KindCluster, config.KindSite, config.KindTariff, config.KindCalendar, config.KindTarget,
	config.KindCoin, config.KindDeviceProfile, config.KindTenant}

// ShadowPolicy returns the policy of a view with the documents of a Shadow applied to it.
func ShadowPolicy(v *state.View, d config.Document) (*config.Set, error) {
	file := d.Key().String() + " policy"
	docs, err := config.Parse(file, []byte(d.Shadow.Policy))
	if err != nil {
		return nil, err
	}
	for _, doc := range docs {
		if !slices.Contains(shadowKinds, doc.Kind) {
			return nil, workload.Errorf(workload.Invalid, "%s: a trial policy cannot hold %s", file, doc.Key()).Hint("it may hold %s", shadowKinds)
		}
	}
	c, err := Parse(v, file, d.Shadow.Policy, nil)
	if err == nil && c.After.Cluster().Currency != v.Policy.Cluster().Currency {
		err = workload.Errorf(workload.Invalid, "%s: both policies need the currency %s", file, v.Policy.Cluster().Currency)
	}
	return c.After, err
}

// checkShadow returns an error if the change adds an invalid Shadow document, or a second Shadow document.
func (c Change) checkShadow(v *state.View, file, document string) error {
	for _, e := range c.Edits {
		if e.Put == nil || e.Put.Shadow == nil {
			continue
		}
		for other := range c.After.OfKind(config.KindShadow) {
			if other.Name != e.Put.Name {
				const text = "a cluster has one second policy at most"
				return workload.JoinFaults(workload.Invalid, cmp.Or(config.Locate(file, []byte(document), e.Key(), "name", text), fmt.Errorf("%s: %s", file, text))).
					Hint("sluice policy delete %s", other.Key())
			}
		}
		under := *v
		under.Policy = c.After
		if _, err := ShadowPolicy(&under, *e.Put); err != nil {
			return workload.Errorf(workload.Invalid, "%s: %s", file, err).Hint("%s", workload.NextOf(err))
		}
	}
	return nil
}
