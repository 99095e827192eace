package clustercmd

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/sluice-project/sluice/cmd/sluice/agentcmd"
	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/scheduler/connect/feed"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/display"
)

const (
	maxRankedCoins = 8
	// rankingTimeout keeps a machine without internet from waiting long for mere advice.
	rankingTimeout = 10 * time.Second
)

// suggestCoins prints the best-paying coins for the rig's devices. Without a ranking it prints the
// well-known coins.
func (r *rigAnswers) suggestCoins(v setupDialogue) {
	rankings, err := r.rankings(v.ctx)
	if len(rankings) == 0 {
		if err != nil {
			v.printLine("WhatToMine gave no ranking of coins: %v.", err)
		}
		v.printLine("Coins for these devices: %s.", r.minableCoins())
		return
	}
	v.printLine("Best-paying coins, by the last day's revenue of WhatToMine's reference devices, before power:")
	for _, line := range rankings {
		v.printLine("  %s", line)
	}
	v.printLine("Your devices may rank them otherwise. Name several, and Sluice measures them.")
}

// rankings returns one line for the GPUs, and one for each ASIC model.
func (r *rigAnswers) rankings(ctx context.Context) ([]string, error) {
	if r.doc.Prices != config.SourceWhatToMine {
		return nil, nil
	}
	ctx, cancel := context.WithTimeout(ctx, rankingTimeout)
	defer cancel()
	coins, err := r.poller.Coins(ctx, r.doc.PricesURL)
	var lines []string
	if ranking := rankCoins(coins, workload.GPU, r.algorithms); ranking != "" {
		lines = append(lines, "GPUs with these miners: "+ranking)
	}
	for _, machines := range display.GroupBy(r.asics, func(p agentcmd.ProbeResult) workload.ModelName { return p.Device.Model }) {
		if ranking := rankCoins(coins, workload.ASIC, []string{machines[0].Report.Algorithm}); ranking != "" {
			lines = append(lines, fmt.Sprintf("%s: %s", machines[0].Device.Model, ranking))
		}
	}
	return lines, err
}

// rankCoins lists the best coins of some algorithms, each with its share of the first one's revenue.
func rankCoins(coins []feed.ListedCoin, kind workload.DeviceKind, algorithms []string) string {
	coins = slices.DeleteFunc(slices.Clone(coins), func(c feed.ListedCoin) bool {
		return c.Kind != kind || c.Revenue == 0 || !slices.Contains(algorithms, c.Algorithm)
	})
	slices.SortFunc(coins, byRevenue)
	var ranked []string
	for _, c := range coins[:min(len(coins), maxRankedCoins)] {
		ranked = append(ranked, fmt.Sprintf("%s %.0f%%", cli.Clean(string(c.Coin)), 100*c.Revenue/coins[0].Revenue))
	}
	return strings.Join(ranked, ", ")
}

func byRevenue(a, b feed.ListedCoin) int {
	return cmp.Or(cmp.Compare(b.Revenue, a.Revenue), cmp.Compare(a.ID, b.ID))
}

// lookUpCoin asks the price source for the algorithm of a coin that Sluice does not know. Of several
// algorithms it takes the best-paying one that the rig computes. It leaves an unlisted coin to checkPool.
func (r *rigAnswers) lookUpCoin(ctx context.Context, pool *config.RigPool) error {
	if _, known := config.FindCoin(pool.Coin); known || r.doc.Prices != config.SourceWhatToMine {
		return nil
	}
	rows, err := r.poller.Coins(ctx, r.doc.PricesURL)
	rows = slices.DeleteFunc(rows, func(c feed.ListedCoin) bool {
		return c.Coin != pool.Coin && !strings.EqualFold(c.ID, string(pool.Coin))
	})
	if len(rows) == 0 && err != nil {
		return cli.Usagef("%s gave no algorithm for %q: %v", r.doc.Prices, pool.Coin, err).
			Hint("check the name and this machine's connection; these coins need no look-up: %s", r.minableCoins())
	}
	if len(rows) == 0 {
		return nil
	}
	slices.SortFunc(rows, byRevenue)
	row := rows[0]
	if i := slices.IndexFunc(rows, func(c feed.ListedCoin) bool { return r.supportsAlgorithm(c.Algorithm) }); i >= 0 {
		row = rows[i]
	}
	pool.Algorithm = row.Algorithm
	if slices.ContainsFunc(rows, func(c feed.ListedCoin) bool { return c.ID != row.ID }) {
		pool.ID = row.ID
	}
	return nil
}
