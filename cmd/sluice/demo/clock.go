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

// With --data-dir, the simulated market time is saved regularly, set slightly into the future. A demo that was
// killed resumes from there, so its clock neither repeats an instant nor starts behind the times in the log.
const (
	clockSaveInterval = 250 * time.Millisecond
	clockSaveLead     = time.Second
)

func (d *cluster) clockFile() string { return filepath.Join(d.dir, "market-clock") }

// marketStartTime returns the time at which the simulated market clock starts: 10:00 UTC today, or a later time saved
// in a reused data directory, so that it never runs backwards. It also arranges to save the clock on close.
func (d *cluster) marketStartTime() (workload.Instant, error) {
	d.onClose(func() error {
		if d.server == nil || d.o.dir == "" {
			return nil
		}
		return d.saveClock(d.server.MarketNow())
	})
	data, err := os.ReadFile(d.clockFile())
	if errors.Is(err, os.ErrNotExist) {
		return d.marketMorning, nil
	}
	if err != nil {
		return 0, err
	}
	var at workload.Instant
	if _, err := fmt.Sscan(string(data), &at); err != nil {
		return 0, workload.Errorf(workload.Invalid, "%s does not contain a valid timestamp", d.clockFile()).Hint("remove it to start the market clock at the present")
	}
	return max(at, d.marketMorning), nil
}

// saveClockRegularly saves the simulated market time to the data directory at regular intervals, until ctx ends.
func (d *cluster) saveClockRegularly(ctx context.Context) error {
	if d.o.dir == "" {
		return nil
	}
	tick := time.NewTicker(clockSaveInterval)
	defer tick.Stop()
	for {
		if err := d.saveClock(d.server.MarketNow() + workload.Instant(clockSaveLead.Milliseconds()*d.o.speed)); err != nil {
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
