package policycmd

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/cmd/sluice/command"
	"github.com/sluice-project/sluice/cmd/sluice/output"
	"github.com/sluice-project/sluice/proto/client"
	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/display"
)

func poolColumns() []output.Column[*sluicev1.Policy] {
	type policy = *sluicev1.Policy
	return []output.Column[policy]{
		{Name: "coin", Header: "COIN", Cell: func(p policy) string { return p.GetPoolUse().GetCoin() }},
		{Name: "rank", Header: "RANK", Num: func(p policy) int64 { return p.GetPoolUse().GetRank() }},
		{Name: "devices", Header: "DEVICES MINING", Num: func(p policy) int64 { return p.GetPoolUse().GetDevices() }},
		{Name: "account", Header: "ACCOUNT", Cell: func(p policy) string { return p.GetPoolUse().GetAccount() }},
		{Name: "trial", Header: "TRIAL", Cell: func(p policy) string { return describeTrial(p.GetPoolUse()) },
			Raw: func(p policy) string { return p.GetPoolUse().GetTrial() }},
	}
}

func describeTrial(use *sluicev1.PoolUse) string {
	switch use.GetTrial() {
	case "":
		return display.Unknown
	case "login":
		return "a node logs in"
	case "canary":
		return use.GetCanary() + " awaits its first share"
	}
	return use.GetTrial()
}

// machinePool is an entry that some ASICs have in their settings.
type machinePool struct {
	pool, account, owner string
	party                workload.Party
	unchecked            bool
}

// machinePoolRow counts the ASICs that have an entry first, and as a backup pool.
type machinePoolRow struct {
	machinePool
	first, backup int64
}

func countMachinePools(devices []*sluicev1.Gpu) []*machinePoolRow {
	rows := map[machinePool]*machinePoolRow{}
	for _, g := range devices {
		for i, p := range g.GetPools() {
			key := machinePool{p.GetPool(), p.GetAccount(), g.GetOwner(), workload.Party(p.GetParty()), g.GetAccountsUnchecked()}
			if rows[key] == nil {
				rows[key] = &machinePoolRow{machinePool: key}
			}
			if i == 0 {
				rows[key].first++
			} else {
				rows[key].backup++
			}
		}
	}
	return slices.SortedFunc(maps.Values(rows), func(a, b *machinePoolRow) int {
		return cmp.Or(cmp.Compare(a.owner, b.owner), cmp.Compare(b.first, a.first), cmp.Compare(a.pool, b.pool),
			cmp.Compare(a.account, b.account), cmp.Compare(a.party, b.party))
	})
}

// partyNotes say what is special about an account. That of the machines' owner needs no note.
var partyNotes = map[workload.Party]string{
	workload.PartyFormer:   "no longer in the policy",
	workload.PartyUnlisted: "not in the policy",
	workload.PartyHost:     "WRONG: the host's account",
	workload.PartyCustomer: "WRONG: another owner's account",
	workload.PartyStranger: "WRONG: not an allowed account",
	workload.PartyShare:    "your agreed share",
}

func (p machinePool) note() string {
	if p.unchecked && p.party == workload.PartyUnlisted {
		return "unchecked: the owner has no allowed accounts"
	}
	return partyNotes[p.party]
}

// machinePools returns the entries in the ASICs' settings for the default table of `pool list`. It returns none for other
// formats, and if the devices cannot be listed: the Pool documents are the main answer.
func machinePools(ctx context.Context, a *command.App, c *client.Client) []*machinePoolRow {
	if !a.HumanReadable() || a.View.IsCustom() {
		return nil
	}
	list, _ := c.ListGpus(ctx, &sluicev1.ListGpusRequest{})
	return countMachinePools(list.GetGpus())
}

func showMachinePools(a *command.App, pools []*machinePoolRow) {
	rows := [][]output.Cell{{{Text: "POOL"}, {Text: "ACCOUNT"}, {Text: "MACHINES OF"}, {Text: "AS FIRST POOL", Right: true},
		{Text: "AS BACKUP", Right: true}, {Text: "NOTE"}}}
	for _, r := range pools {
		rows = append(rows, []output.Cell{{Text: cli.Clean(r.pool)}, {Text: cli.Clean(r.account)}, {Text: cli.Clean(cmp.Or(r.owner, "you"))},
			{Text: fmt.Sprint(r.first), Right: true}, {Text: fmt.Sprint(r.backup), Right: true}, {Text: display.OrUnknown(r.note())}})
	}
	fmt.Fprintln(a.Out, "Set in the ASICs:")
	a.Table(rows)
}
