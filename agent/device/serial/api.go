package serial

import (
	"time"

	"github.com/sluice-project/sluice/agent/mining/minerapi"
)

func (m *Miner) summary(now time.Time) minerapi.Summary {
	s := minerapi.Summary{WorkerID: m.cfg.Worker, Uptime: int64(now.Sub(m.began) / time.Second), Restricted: true, Kind: "miner", UA: Agent, Version: "1", Algo: algorithm}
	milli, _ := m.rates(10, 60, 900)
	for i, r := range milli {
		if r >= 0 {
			s.Hashrate.Total[i] = minerapi.Thousandths(r)
		}
	}
	s.Session(m.client.Stats(), now)
	s.Connection.Unsent = m.unsent.Load()
	s.Chain = m.Status()
	return s
}
