package feed

import (
	"cmp"
	"context"
	"strings"
	"time"

	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/workload"
)

// whatToMineAlgorithms maps WhatToMine's names to the catalogue's, where they differ in more than case.
var whatToMineAlgorithms = map[string]string{"sha-256": "sha256d", "autolykos": "autolykos2"}

// Algorithm asks WhatToMine, or its mirror, for a coin's algorithm as the catalogue of miners spells it.
func (p *Poller) Algorithm(ctx context.Context, mirror string, coin workload.CoinName) (string, error) {
	base := strings.TrimRight(cmp.Or(mirror, config.SourceWhatToMine.URL()), "/")
	q := &publicQuery{fetch: func(page int) answer {
		r, err := p.request(config.FeedSource{URL: base + whatToMinePaths[page]}, time.Time{})
		if err != nil {
			return answer{err: err}
		}
		return p.web.get(ctx, r, config.SourceWhatToMine.Every(), 0)
	}}
	row, err := whatToMineCoin(q, string(coin))
	if err != nil {
		return "", err
	}
	name := strings.ToLower(strings.ReplaceAll(row.Fields["algorithm"], " ", ""))
	if name == "" {
		return "", notListed("the algorithm of " + string(coin))
	}
	return cmp.Or(whatToMineAlgorithms[name], name), nil
}
