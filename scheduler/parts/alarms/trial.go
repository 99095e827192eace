package alarms

import (
	"context"
	"errors"
	"time"

	"github.com/sluice-project/sluice/scheduler/connect/notify"
	"github.com/sluice-project/sluice/scheduler/parts/part"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/workers"
)

// TestResult says whether one destination has accepted a test message.
type TestResult struct {
	Destination string
	Err         error
}

// Test sends a test message as Set would store the receiver. One without a kind stands for the listed one of its name.
func (rs *Receivers) Test(ctx context.Context, r notify.Receiver) ([]TestResult, error) {
	if rs.file.Get().Off() { // A test that passes would promise alerts that never come.
		return nil, workload.Errorf(workload.Conflict, "all notifications are turned off").
			Hint("remove --notify none or SLUICE_NOTIFY=none from the server that has it, and restart that server")
	}
	entry, err := rs.entryToTest(ctx, r)
	if err != nil {
		return nil, err
	}
	routes, now := routesOf(entry).TestRoutes(), time.Now()
	results := make([]TestResult, len(routes))
	var sending workers.Group
	for i, route := range routes {
		sending.Go(func() {
			err := rs.send(ctx, route, notify.TestMessage(route, now))
			results[i] = TestResult{route.Destination(), errors.Unwrap(err)} // The cause lacks the route's name.
		})
	}
	sending.Wait()
	return results, nil
}

func (rs *Receivers) entryToTest(ctx context.Context, r notify.Receiver) (notify.Route, error) {
	for i, entry := range rs.file.Get().To {
		if r.Name == fileName(i) && r.Kind == "" {
			return entry, nil
		}
	}
	v, err := part.Newest(ctx, rs.log)
	if err != nil {
		return notify.Route{}, err
	}
	stored, err := rs.open(v, r.Name)
	if r.Kind == "" {
		return stored.Entry(), err
	}
	r, err = replace(r, stored)
	return r.Entry(), err
}

// FindChats lists the chats of a Telegram bot. An empty token stands for that of the named receiver, as in Set.
func (rs *Receivers) FindChats(ctx context.Context, name, api, token string) (bot string, chats []notify.Chat, err error) {
	v, err := part.Newest(ctx, rs.log)
	if err != nil {
		return "", nil, err
	}
	stored, _ := rs.open(v, name) // A receiver that is new or unreadable passes no token on.
	r, err := notify.Receiver{Kind: notify.KindTelegram, API: api, Secret: token}.Replacing(stored)
	if err != nil {
		return "", nil, err
	}
	return r.FindChats(ctx)
}
