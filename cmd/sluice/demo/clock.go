package demo

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/atomicfile"
)

// The market clock of a kept data directory is saved ahead of itself. After a kill it goes on
// from there, so that it neither repeats an instant nor waits for the log to catch up.
const (
	clockEvery = 250 * time.Millisecond
	clockAhead = time.Second
)

func (d *cluster) clockFile() string { return filepath.Join(d.dir, "market-clock") }

// marketBase returns the start of the market clock. That is the morning, or the time saved in a
// reused data directory, so that the clock never runs backwards.
func (d *cluster) marketBase() (workload.Instant, error) {
	d.onClose(func() error {
		if d.server == nil || d.o.dir == "" {
			return nil
		}
		return d.saveClock(d.server.MarketNow())
	})
	data, err := os.ReadFile(d.clockFile())
	if errors.Is(err, os.ErrNotExist) {
		return d.market, nil
	}
	if err != nil {
		return 0, err
	}
	var at workload.Instant
	if _, err := fmt.Sscan(string(data), &at); err != nil {
		return 0, workload.Errorf(workload.Invalid, "%s does not contain an instant", d.clockFile()).Hint("remove it to start the market clock at the present")
	}
	return max(at, d.market), nil
}

// keepClock saves the market clock until ctx ends.
func (d *cluster) keepClock(ctx context.Context) error {
	if d.o.dir == "" {
		return nil
	}
	tick := time.NewTicker(clockEvery)
	defer tick.Stop()
	for {
		if err := d.saveClock(d.server.MarketNow() + workload.Instant(clockAhead.Milliseconds()*d.o.speed)); err != nil {
			return err
		}
		select {
		case <-ctx.Done():
			return nil
		case <-tick.C:
		}
	}
}

// saveClock replaces the clock file atomically, so that a kill cannot leave it empty.
func (d *cluster) saveClock(at workload.Instant) error {
	return atomicfile.Write(d.clockFile(), fmt.Appendf(nil, "%d\n", at), atomicfile.Options{Mode: 0o600, Temp: d.clockFile() + ".new"})
}
