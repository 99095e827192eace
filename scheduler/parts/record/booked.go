package record

import (
	"context"

	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/workload"
)

// BookedAt is the price at which an hour of a site's energy, or of a coin's work, is booked.
func (m *Machine) BookedAt(site workload.SiteName, coin workload.CoinName, hour workload.Instant) (ledger.Mean, bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.state.Book == nil {
		return ledger.Mean{}, false
	}
	return m.state.Book.BookedAt(site, coin, hour)
}

// BookedLevy returns the levy at which an hour of a site's mining is booked.
func (m *Machine) BookedLevy(site workload.SiteName, hour workload.Instant) (int64, bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.state.Book == nil {
		return 0, false
	}
	return m.state.Book.BookedLevy(site, hour)
}

// PaidHours lists the hours in which a coin came in, with the prices that the books have of them.
func (m *Machine) PaidHours(ctx context.Context, coin workload.CoinName) (map[workload.Instant]ledger.CoinPrice, error) {
	if m.books == nil {
		return nil, nil
	}
	return m.books.PaidHours(ctx, coin)
}
