package copier

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/parts/part"
	"github.com/sluice-project/sluice/scheduler/store/inventory"
)

// backlog sums up what a server lacks of one kind.
type backlog struct {
	names   []string // Another member may have these, at least in part.
	bytes   int64
	lost    int
	trouble error
}

func (c *Copier) noteBacklog(k *kind, items []Item, members []part.Member, trouble error) backlog {
	c.mu.Lock()
	defer c.mu.Unlock()
	b, lacking, lost := backlog{trouble: trouble}, map[string]bool{}, map[string]bool{}
	for _, item := range items {
		f := k.failures[item.ID]
		if f.lostAmong(members) {
			lost[item.Name] = true
			continue
		}
		lacking[item.Name] = true
		b.bytes += item.Bytes
		if b.trouble == nil && !errors.Is(f.err, ErrNowhere) {
			b.trouble = f.err
		}
	}
	b.names, b.lost = slices.Sorted(maps.Keys(lacking)), len(lost)
	k.backlog = &b
	return b
}

func (c *Copier) measure(context.Context) time.Duration {
	began := time.Now()
	sizes := inventory.Measure(c.env.Dir)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.sizes = sizes
	return part.Pace{Every: idlePace.Every, Rest: 200}.After(time.Since(began))
}

// Holdings describes each kind of the inventory. It is empty until this server has compared all with the others.
func (c *Copier) Holdings() (all []*sluicev1.Holding) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, name := range inventory.Kinds {
		m := &sluicev1.Holding{Kind: string(name), Bytes: c.sizes[name], Rebuilt: name == inventory.Derived}
		all = append(all, m)
		k := c.kinds[name]
		if k == nil {
			continue
		}
		if k.backlog == nil {
			return nil
		}
		m.Lacking, m.LackingBytes, m.Nowhere = int64(len(k.backlog.names)), k.backlog.bytes, int64(k.backlog.lost)
		if err := k.backlog.trouble; err != nil {
			m.Trouble = part.Clip(err.Error())
		}
	}
	return all
}

// AddStatus adds the holdings to the server's description.
func (c *Copier) AddStatus(_ context.Context, _ *sluicev1.DescribeRequest, d *sluicev1.DescribeResponse) {
	d.Holdings = c.Holdings()
}
