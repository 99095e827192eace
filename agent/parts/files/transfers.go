package files

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/sluice-project/sluice/agent/parts/part"
	pb "github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/transfer"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/pace"
	"github.com/sluice-project/sluice/workload/pieces"
)

const (
	// storeRetryFor is how long one piece is tried before its transfer counts as failing.
	storeRetryFor = 2 * time.Minute
	// A failed transfer begins again after a pause that doubles up to maxTransferPause.
	minTransferPause = 2 * time.Second
	maxTransferPause = 5 * time.Minute
)

// transfers is the node's background work with the store. The loop owns running.
type transfers struct {
	running map[transferKey]*backgroundTransfer
	// fetches and uploads bound the transfers at once, and so the agent's memory.
	fetches, uploads chan struct{}
	// finished asks for a report.
	finished chan struct{}
}

func newTransfers() transfers {
	return transfers{running: map[transferKey]*backgroundTransfer{}, fetches: make(chan struct{}, 2), uploads: make(chan struct{}, 1), finished: make(chan struct{}, 1)}
}

// transferOrder has one of its fields.
type transferOrder struct {
	fetch workload.FetchOrder
	copy  workload.CopyOrder
}

// transferKey spells out a whole order, so that any change begins a new transfer.
type transferKey string

func (o transferOrder) key() transferKey { return transferKey(fmt.Sprintf("%#v", o)) }

type backgroundTransfer struct {
	cancel context.CancelFunc
	fault  atomic.Pointer[workload.TransferFault]
}

// syncTransfers makes the transfers follow the plan. It runs before a plan starts anything, so no input of a
// starting job is evicted, and no folder is copied while a job writes to it.
func (fm *Manager) syncTransfers() {
	state := fm.State()
	if state.Plan == nil {
		return
	}
	used, wanted, ordered := state.InputsInUse(), map[workload.InputKey]bool{}, map[transferKey]transferOrder{}
	if order := state.Plan.Data; order != nil {
		for _, f := range order.Fetch {
			o := transferOrder{fetch: f}
			wanted[f.Key()], ordered[o.key()] = true, o
		}
		for _, c := range order.Copies {
			if state.MayCopy(c) {
				o := transferOrder{copy: c}
				ordered[o.key()] = o
			}
		}
	}
	fm.Runner.KeepInputs(used, wanted)
	for key, t := range fm.transfers.running {
		if _, stays := ordered[key]; !stays {
			t.cancel()
			delete(fm.transfers.running, key)
		}
	}
	for key, order := range ordered {
		if fm.transfers.running[key] == nil {
			ctx, cancel := context.WithCancel(fm.Context())
			t := &backgroundTransfer{cancel: cancel}
			fm.transfers.running[key] = t
			fm.Go(func() { fm.runTransfer(ctx, order, t) })
		}
	}
}

// runTransfer works until its order is withdrawn. A fetch goes on after its success, as a full disk may evict the input.
func (fm *Manager) runTransfer(ctx context.Context, order transferOrder, t *backgroundTransfer) {
	isCopy := order.copy.Job != 0
	dir, upload := cmp.Or(order.copy.Dir, order.fetch.Tree.Dir), cmp.Or(order.copy.Upload, order.fetch.Tree.Upload)
	for pause := time.Duration(0); pace.Sleep(ctx, pause); {
		var err error
		if isCopy {
			err = fm.uploadCopy(ctx, order.copy)
		} else {
			err = fm.fetchInput(ctx, order.fetch)
		}
		if err == nil || ctx.Err() != nil {
			t.fault.Store(nil)
			if isCopy {
				return
			}
			pause = minTransferPause
			continue
		}
		fm.Log.Warn("a transfer with the store has failed", "dir", dir, "error", err)
		if pause > 0 { // One failure may come from a change of leader.
			text := strings.ToValidUTF8(fmt.Sprintf("%.300s", part.FaultOf(err)), "?")
			t.fault.Store(&workload.TransferFault{Dir: dir, Upload: upload, Text: text, Damaged: errors.Is(err, pieces.ErrDamaged)})
		}
		pause = min(max(2*pause, minTransferPause), maxTransferPause)
	}
}

// inTurn runs f once it has one of some slots.
func inTurn(ctx context.Context, slots chan struct{}, f func() error) error {
	select {
	case slots <- struct{}{}:
		defer func() { <-slots }()
		return f()
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (fm *Manager) fetchInput(ctx context.Context, order workload.FetchOrder) error {
	if fm.Runner.HasInput(order.Key()) {
		return nil
	}
	err := inTurn(ctx, fm.transfers.fetches, func() error {
		if !order.Result {
			return fm.Runner.AddSet(ctx, order.Input, order.Disk, fm.dataStore().Getter(order.Tree))
		}
		return fm.Runner.AddInput(order.Input, order.Disk, func(use func(io.Reader) error) error { return fm.readResult(ctx, order.Input, use) })
	})
	if err == nil {
		fm.stored.stale.Store(true)
	}
	select {
	case fm.transfers.finished <- struct{}{}:
	default:
	}
	return err
}

func (fm *Manager) dataStore() transfer.Store {
	return transfer.Store{Call: fm.callStore, RetryFor: storeRetryFor}
}

// callStore runs f with the leader.
func (fm *Manager) callStore(ctx context.Context, f func(pb.DataClient) error) error {
	s, ok := part.Read(ctx, fm.Loop, fm.Leader.Session)
	if !ok {
		return ctx.Err()
	}
	if s == nil {
		return workload.Errorf(workload.Unavailable, "the node is not connected to a leader")
	}
	return f(pb.NewDataClient(s.Conn))
}

// TransferLoop reports the cache and the failing transfers whenever the plan says otherwise.
func (fm *Manager) TransferLoop(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-fm.transfers.finished:
		case <-time.After(fm.SampleEvery):
		}
		var report workload.CacheReport
		plan, _ := part.Read(ctx, fm.Loop, func() *workload.NodePlan {
			fm.syncTransfers()
			report.Faults = fm.transfers.faults()
			return fm.State().Plan
		})
		if plan == nil || plan.Data == nil {
			continue
		}
		report.Cached = fm.Runner.CachedInputs()
		if !report.Equal(plan.Data.Logged) {
			fm.reportCache(ctx, report)
		}
	}
}

func (t *transfers) faults() (faults []workload.TransferFault) {
	for _, running := range t.running { // The list is sorted below.
		if f := running.fault.Load(); f != nil {
			faults = append(faults, *f)
		}
	}
	slices.SortFunc(faults, func(a, b workload.TransferFault) int {
		return cmp.Or(cmp.Compare(a.Dir, b.Dir), cmp.Compare(a.Upload, b.Upload))
	})
	return faults[:min(len(faults), workload.MaxCached)]
}

func (fm *Manager) reportCache(ctx context.Context, report workload.CacheReport) {
	ctx, cancel := context.WithTimeout(ctx, fm.config.Silence)
	defer cancel()
	req := &pb.ReportCacheRequest{}
	for _, key := range report.Cached {
		req.Cached = append(req.Cached, string(key))
	}
	for _, f := range report.Faults {
		req.Faults = append(req.Faults, &pb.TransferFault{Dir: f.Dir, Upload: f.Upload, Text: f.Text, Damaged: f.Damaged})
	}
	_ = fm.callStore(ctx, func(c pb.DataClient) error { // The next turn repeats it.
		_, err := c.ReportCache(ctx, req)
		return err
	})
}
