package practice

import (
	"time"

	"github.com/sluice-project/sluice/agent/mining/minerapi"
)

const minerAgent = "sluice-practice/1"

func (m *Miner) summary(now time.Time) minerapi.Summary {
	s := minerapi.Summary{ID: m.cfg.Worker, WorkerID: m.cfg.Worker, Uptime: int64(now.Sub(m.began) / time.Second),
		Restricted: true, Kind: "miner", UA: minerAgent, Version: "1", Algo: "sha256d"}
	windows, highest, _ := m.rate.rates(s.Uptime)
	for i, w := range rateWindows {
		if s.Uptime >= w {
			s.Hashrate.Total[i] = minerapi.Thousandths(mulDiv(windows[i], 1000, uint64(w)))
		}
	}
	if highest > 0 {
		s.Hashrate.Highest = minerapi.Thousandths(highest * 1000)
	}
	s.Session(m.client.Stats(), now)
	s.Connection.Ping = m.ping.Load()
	s.Connection.Stale += m.lost.Load()
	return s
}

// APIAddr is the API's host:port; empty without one.
func (m *Miner) APIAddr() string { return m.api.Addr() }

// Close frees the API's listener of a miner that will not run. After Run it is
// not needed.
func (m *Miner) Close() error { return m.api.Close() }
