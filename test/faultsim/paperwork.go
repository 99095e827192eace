package faultsim

import (
	"fmt"
	"slices"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// Paperwork moves no device. It joins the runs so that it meets lost leaders, repeats and snapshots, and so that
// the judges notice if it does move one.

// writePaperwork adds the documents that decide nothing here. Typed feeds replace those of the public source.
func (w *world) writePaperwork() {
	w.write(`{kind: RoleBinding, name: admins, role: admin, subjects: [ann]}
---
{kind: Shadow, name: pause, policy: "{kind: Calendar, name: pause, forbids: [mine], window: {hours: '10:00-15:00'}}"}
---
{kind: Prices, name: public, source: whattomine, coins: [LTC]}
`)
	for d := range w.store.Set().OfKind(config.KindFeed) {
		if d.ImpliedBy != "" {
			typed := *d.Feed
			typed.Sources = []config.FeedSource{{Value: "1"}}
			w.edit(config.Edit{Put: &config.Document{Kind: d.Kind, Name: d.Name, Feed: &typed}})
		}
	}
}

// doPaperwork sends the commands of one matter, each after the one before.
func (c *client) doPaperwork() {
	for i, cmd := range pick(c.w, c.matters()) {
		c.w.after(time.Duration(i)*15*time.Second, func() { c.send(cmd) })
	}
}

func (c *client) matters() [][]state.Command {
	w, v := c.w, c.w.view()
	id, secret := fmt.Sprint("id", c.next), []byte("sealed")
	past := state.Backdate{Of: config.Key{Kind: config.KindSite, Name: "north"}, From: market.HourOf(w.began), Until: market.HourOf(w.wall()) + workload.HourMillis}
	all := [][]state.Command{
		{{Token: &state.TokenIssued{ID: id, Hash: "h", Role: "node", Expires: w.wall().Add(time.Hour)}}, {Consume: &state.TokenConsumed{ID: id, Hash: "h", Name: "spare"}}},
		{{Bearer: &state.BearerIssued{ID: id, Hash: "h", Name: "bob", Roles: []string{"viewer"}}},
			{Bearer: &state.BearerIssued{ID: id + "a", Hash: "h", Name: "ann", Roles: []string{"admin"}}}, {Revoke: &state.TokensRevoked{ID: id}}},
		{{Secret: &state.SecretChanged{Name: "key", Tenant: "former", Sealed: secret}}, {TenantRemoved: &state.TenantRemoved{Tenant: "former"}}},
		{{Setting: &state.SettingChanged{Name: id, Sealed: secret}}, {Authority: &state.AuthorityChanged{Step: state.AuthorityKept, Keepers: []string{"s1"}}}},
		{{Server: &state.ServerAnnounced{ID: "s1", GRPC: "s1:1", Raft: "s1:2"}}, {Summed: &state.StateSummed{Server: "s1", Index: v.Index}}},
		{{Payments: &state.PaymentsReported{Payments: []ledger.Payment{{At: w.wall(), Coin: "KAS", Nano: 1, Kind: ledger.Paid}}}},
			{Earned: &state.CoinPriced{Coin: "KAS", Hours: []state.EarnedHour{{At: past.From - workload.HourMillis, Price: workload.Hashprice{MicroPerHour: 1}}}}}},
		{{Closed: &state.MonthClosed{Month: 202512, Digest: "d", Through: v.Index}}},
		{{Proposed: &state.ChangeProposed{Document: "{kind: Tenant, name: next}", Digest: id, Life: workload.HourMillis}}},
		spareNode(workload.NodeID("spare-" + id)),
	}
	if !v.Has(state.FeaturePayees) { // No machine awaits its adoption before the raise, so a server sends none.
		last := len(all) - 1
		all[last] = slices.DeleteFunc(all[last], func(c state.Command) bool { return c.Adopt != nil })
	}
	if v.Has(state.FeatureEmbeddedMembers) {
		all = append(all, []state.Command{{Etcd: &state.EtcdFounded{Server: "s1"}}})
	}
	if v.Has(state.FeatureStoredFiles) { // It joins every matter, so that even a short campaign meets it.
		count := state.Command{Files: &state.FilesCounted{Node: w.nodes[0].id, Shares: []workload.DiskShare{{Tenant: "former", Bytes: 1}}}}
		for i := range all {
			all[i] = append(all[i], count)
		}
	}
	if v.Has(state.FeatureUsers) {
		life := leaversLife(v, id+"-leaver")
		all = append(all, life, life) // Twice, so that even a short campaign meets it.
	}
	if v.Has(state.FeatureBoards) {
		repair := spareASIC(workload.NodeID("repair-" + id))
		all = append(all, repair, repair) // Twice, as above.
	}
	if !w.features[withPrices] { // A correction uses each hour's mean price, and drawn prices move within the hour.
		all = append(all, []state.Command{{Backdated: &state.TermsBackdated{Spans: []state.Backdate{past}, Because: "a late invoice"}}})
	}
	for _, p := range v.Proposals {
		all = append(all, []state.Command{{Actor: "bob", Judged: &state.ProposalDecided{ID: p.ID, Why: "not yet"}}})
	}
	for _, i := range v.Incidents {
		all = append(all, []state.Command{{Taken: &state.IncidentTaken{Key: i.Key}}})
	}
	for _, o := range v.Orders {
		if o.Override == nil {
			stored := state.Command{Stored: &state.OrdersStored{Orders: []state.StoredOrder{{Name: o.Name, Index: o.Index}}}}
			for i := range all { // Few seeds have both paperwork and a withdrawn order, so it begins every matter.
				all[i] = append([]state.Command{stored}, all[i]...)
			}
			break
		}
	}
	return all
}

// checkLinks holds ruleLinks after a browser has tried a link.
func (w *world) checkLinks(c state.Command) {
	if c.Bearer == nil || c.Bearer.FromLink == "" {
		return
	}
	w.cover["sign-in link"]++
	sessions := 0
	for _, b := range w.state.Bearers { // The loop only counts, so order does not matter.
		if b.FromLink == c.Bearer.FromLink {
			sessions++
		}
	}
	if sessions > 1 {
		w.fail(ruleLinks, "got %d sessions from the link %s, want at most 1", sessions, c.Bearer.FromLink)
	}
}

// spareNode returns the life of a node that arrives with a broken GPU, loses it, and is sent back.
func spareNode(id workload.NodeID) []state.Command {
	gpu := workload.Device{ID: workload.NewDeviceID(id, 0), UUID: string(id), Kind: workload.GPU, Model: "g1", Health: workload.InQuarantine}
	return []state.Command{
		{Placed: &state.NodePlaced{Node: id, Site: "depot"}},
		{Node: &state.NodeRegistered{Node: id, Site: "depot", Boot: "1", Devices: []workload.Device{gpu}}},
		{Release: &state.DeviceReleased{Device: gpu.ID, Because: "seated again"}},
		{Node: &state.NodeRegistered{Node: id, Site: "depot", Boot: "2"}},
		{Adopt: &state.DevicesAdopted{Devices: []workload.DeviceID{gpu.ID}}},
		{Forget: &state.DevicesForgotten{Devices: []workload.DeviceID{gpu.ID}, Because: "broken"}},
		{Remove: &state.NodeRemoved{Node: id}},
	}
}

// spareASIC returns the life of a node whose broken ASIC gets a new control board, and is sent back with it.
func spareASIC(id workload.NodeID) []state.Command {
	asic := workload.Device{ID: workload.NewDeviceID(id, 0), UUID: string(id), Kind: workload.ASIC, Model: "a1", Driver: workload.DriverNetMiner,
		Health: workload.InQuarantine}
	return []state.Command{
		{Node: &state.NodeRegistered{Node: id, Site: "depot", Boot: "1", Devices: []workload.Device{asic}}},
		{Node: &state.NodeRegistered{Node: id, Site: "depot", Boot: "2"}},
		{Board: &state.BoardReplaced{Device: asic.ID, MAC: "02:ff:ff:ff:ff:ff", Because: "broken"}},
		{Forget: &state.DevicesForgotten{Devices: []workload.DeviceID{asic.ID}}},
		{Remove: &state.NodeRemoved{Node: id}},
	}
}
