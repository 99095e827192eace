package grid

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/sluice-project/sluice/scheduler/connect/openadr"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/part"
	"github.com/sluice-project/sluice/workload"
)

const (
	defaultPollInterval = 5 * time.Second
	// After a failure or a pause of longPause, the VTN's history is searched for events that ended unseen.
	// The search may take historyTimeout. If it fails, the VTN is spared it for historyBackoff.
	longPause, historyTimeout, historyBackoff = 5 * time.Minute, 30 * time.Second, time.Hour
	// maxNoticesShown bounds the events that one fault names.
	maxNoticesShown = 3
)

// VEN follows the events of one Signal.
type VEN struct {
	*Service
	name    string
	signal  *config.Signal
	client  *openadr.Client
	planner eventPlanner
	reports reporter

	polled       time.Time // It is the time of the last poll, or zero if that failed.
	historyAfter time.Time
}

// NewVEN returns the follower of a Signal. It has no connection yet.
func (s *Service) NewVEN(name string, signal *config.Signal) *VEN {
	return &VEN{Service: s, name: name, signal: signal, planner: eventPlanner{name: name, signal: signal}}
}

// followEvents keeps a site's orders in step with the events of a VTN. While the VTN cannot be
// read, the orders stand as they are.
func (s *Service) followEvents(ctx context.Context, name string, signal *config.Signal) {
	v := s.NewVEN(name, signal)
	for pause := time.Duration(0); part.Wait(ctx, nil, pause); pause = cmp.Or(signal.OpenADR.Every, defaultPollInterval) {
		err := v.poll(ctx)
		if ctx.Err() != nil {
			break
		}
		s.setFault(name, err)
	}
	s.setFault(config.SignalReports(name), nil)
	if v.client != nil {
		v.client.Close()
	}
}

func (v *VEN) now() workload.Instant { return v.Clock.At(v.log.View()) }

// poll reads the events, commits their orders and sends their reports. It returns why a call may be missed.
func (v *VEN) poll(ctx context.Context) error {
	if v.client == nil {
		t, err := v.transport(v.signal)
		if err != nil {
			return err
		}
		v.client = openadr.NewClient(v.signal.OpenADR, t, v.signal.User, func() (string, error) { return v.password(v.signal) })
	}
	behind := time.Since(v.polled) > longPause && time.Now().After(v.historyAfter)
	v.polled = time.Time{}
	events, err := v.client.Events(ctx, v.now())
	if err != nil {
		return err
	}
	v.polled = time.Now()
	// The present limits come first, because a long history takes long to read.
	notices := v.Order(ctx, events, behind)
	if behind {
		if all, read := v.readHistory(ctx); read {
			events, notices = all, v.Order(ctx, all, false)
		}
	}
	if unsent := v.report(ctx, events); ctx.Err() == nil {
		v.setFault(config.SignalReports(v.name), describe(unsent, "if the utility does not need the report, list its type or unit in openadr.ignore"))
	}
	unfollowed := describe(notices, "bound the site by hand with sluice site curtail, or list a type that does not concern it in openadr.ignore")
	return cmp.Or(unfollowed, v.client.CheckProgram(ctx))
}

func (v *VEN) readHistory(ctx context.Context) (events []openadr.Event, read bool) {
	limited, cancel := context.WithTimeout(ctx, historyTimeout)
	defer cancel()
	events, err := v.client.History(limited, v.now())
	if err != nil && ctx.Err() == nil {
		v.historyAfter = time.Now().Add(historyBackoff)
		v.Logger.Warn("cannot read past events; missed events will have no proof of curtailment", "signal", v.name, "err", err)
	}
	return events, err == nil
}

// Order commits an order for each limit. With keepPast it withdraws no order that is over.
func (v *VEN) Order(ctx context.Context, events []openadr.Event, keepPast bool) []openadr.Notice {
	view := v.log.View()
	now := v.Clock.At(view)
	p := v.planner.plan(view.Orders, events, now, view.Has(state.FeatureGridReports))
	v.syncOrders(ctx, v.name, p.want, func(o state.Order) bool { return p.stay[o.Name] || (keepPast && isOver(o.Override.Until, now)) }, "its event is over, changed or cancelled")
	return p.notices
}

// describe returns one error for all notices, or nil. The next step is that of the first, if it has one.
func describe(notices []openadr.Notice, next string) error {
	if len(notices) == 0 {
		return nil
	}
	var texts []string
	for _, n := range notices {
		texts = append(texts, fmt.Sprintf("event %.80q: %v", n.Event, n.Err))
	}
	texts = slices.Compact(texts)
	if more := len(texts) - maxNoticesShown; more > 0 {
		texts = append(texts[:maxNoticesShown], fmt.Sprintf("and %d more", more))
	}
	return workload.Errorf(workload.Invalid, "%s", strings.Join(texts, "; ")).Hint("%s", cmp.Or(workload.NextOf(notices[0].Err), next))
}
