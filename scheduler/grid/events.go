package grid

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/scheduler/grid/openadr"
	"github.com/sluice-project/sluice/scheduler/part"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

const (
	defaultPollInterval = 5 * time.Second
	// maxOrders bounds the orders of one signal. Later limits become orders as earlier ones end.
	maxOrders = 200
)

// followEvents keeps a site's orders in step with the events of a VTN. While the VTN cannot be
// read, the orders stand as they are.
func (s *Service) followEvents(ctx context.Context, name string, signal *config.Signal) {
	var client *openadr.Client
	poll := func() ([]openadr.Event, error) {
		if client == nil {
			t, err := s.transport(signal)
			if err != nil {
				return nil, err
			}
			client = openadr.NewClient(signal.OpenADR, t, signal.User, func() (string, error) { return s.password(signal) })
		}
		return client.Events(ctx)
	}
	for pause := time.Duration(0); part.Wait(ctx, nil, pause); pause = cmp.Or(signal.OpenADR.Every, defaultPollInterval) {
		events, err := poll()
		if ctx.Err() != nil {
			break
		}
		if err == nil {
			err = s.orderEvents(ctx, name, signal, events)
		}
		if err == nil {
			err = client.CheckProgram(ctx)
		}
		s.setFault(name, err)
	}
	if client != nil {
		client.Close()
	}
}

// orderEvents commits an order for each limit. It returns the error of the first unreadable event.
// Earlier orders from an unreadable event stay in force.
func (s *Service) orderEvents(ctx context.Context, name string, signal *config.Signal, events []openadr.Event) error {
	now := s.Clock.At(s.log.View())
	limits, unread := openadr.Limits(events, signal.OpenADR, now)
	prefix := func(event string) string {
		sum := sha256.Sum256([]byte(event))
		return fmt.Sprintf("%s-%x-", config.SignalOrder(name), sum[:4])
	}
	want := map[string]*config.Override{}
	for _, l := range limits[:min(len(limits), maxOrders)] {
		o := capOrder(signal, l.Watts, l.Why)
		o.From, o.Until = l.From, l.Until
		want[prefix(l.Event)+strconv.FormatInt(int64(l.From), 36)] = o
	}
	s.syncOrders(ctx, name, want, func(o state.Order) bool {
		return (o.Override.Until == 0 || now < o.Override.Until) &&
			slices.ContainsFunc(unread, func(u openadr.UnreadableEvent) bool { return strings.HasPrefix(o.Name, prefix(u.Event)) })
	}, "its event is over, changed or cancelled")
	if len(unread) > 0 {
		return workload.Errorf(workload.Invalid, "event %.80q is not followed: %w", unread[0].Event, unread[0].Err).Hint("bound the site by hand meanwhile: sluice site curtail")
	}
	return nil
}
