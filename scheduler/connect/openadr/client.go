// Package openadr is a client (VEN) that polls an OpenADR 3.0 or 3.1 server (VTN). It tells which limits
// the events put on a site's draw, and sends the reports that they ask for.
package openadr

import (
	"context"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
)

const (
	pageSize = 50 // The specification allows no larger page.
	// Pages overlap, because an event that ends between two requests moves the later ones forward.
	pageOverlap = 5
	maxPages    = 2000
	maxEvents   = 5000 // Events that are over do not count.
	// clockSkew is how much earlier than Sluice a VTN may take an event for over.
	clockSkew = 3000
	// maxLookups bounds the missing events that one poll asks for by ID.
	maxLookups = 5
)

// Client polls one VTN. It is not safe for concurrent use.
type Client struct {
	session
	known         bool    // The VTN has shown the program or one of its events.
	refusesActive bool    // The VTN refuses the parameter active, which came with version 3.1.
	last          []Event // They are the result of the last poll.
}

// NewClient returns a client. Without an ID it sends no token, as a public VTN allows.
func NewClient(conf *config.OpenADR, transport *http.Transport, id string, secret func() (string, error)) *Client {
	return &Client{session: newSession(conf, transport, id, secret)}
}

// Events lists the program's events that are not over, and those that the client saw end within the horizon.
// It lists all of them, or fails.
func (c *Client) Events(ctx context.Context, now workload.Instant) ([]Event, error) {
	if c.refusesActive {
		return c.History(ctx, now)
	}
	events, err := c.poll(ctx, url.Values{"active": {"true"}}, now)
	if status := statusOf(err); status == http.StatusBadRequest || status == http.StatusUnprocessableEntity {
		events, err = c.History(ctx, now)
		c.refusesActive = err == nil
	}
	return events, err
}

// History is like Events, but also finds the events that ended unseen. It reads all that the VTN keeps.
func (c *Client) History(ctx context.Context, now workload.Instant) ([]Event, error) {
	return c.poll(ctx, url.Values{}, now)
}

func (c *Client) poll(ctx context.Context, query url.Values, now workload.Instant) ([]Event, error) {
	query.Set("programID", c.conf.Program)
	// A VTN of version 3.1 shows an event with targets only to a client that names one of them.
	queries := []url.Values{query}
	if len(c.conf.Targets) > 0 {
		targeted := maps.Clone(query)
		targeted["targets"] = c.conf.Targets
		queries = append(queries, targeted)
	}
	var all []Event
	seen, live := map[string]bool{}, 0
	for _, q := range queries {
		err := search(ctx, &c.session, "/events", q, func(e Event) string { return e.ID }, func(e Event) error {
			if seen[e.ID] {
				return nil
			}
			seen[e.ID], c.known = true, true
			if !e.overAt(now) {
				live++
			}
			if live > maxEvents {
				return workload.Errorf(workload.Exhausted, "the program has more than %d current or future events", maxEvents)
			}
			if !e.overAt(now - Horizon) {
				all = append(all, e)
			}
			return nil
		})
		if err != nil {
			return nil, err
		}
	}
	all = append(all, c.ended(ctx, seen, now)...)
	c.inheritUnits(ctx, all)
	c.last = all
	return all, nil
}

// ended returns the events of the last poll that the VTN no longer lists because they are over. Their
// reports may still be due. The other missing events were cancelled.
func (c *Client) ended(ctx context.Context, listed map[string]bool, now workload.Instant) (events []Event) {
	lookups := 0
	for _, e := range c.last {
		if listed[e.ID] || e.overAt(now-Horizon) {
			continue
		}
		if !e.overAt(now+clockSkew) && e.begunAt(now) && lookups < maxLookups { // The VTN may have ended it early.
			lookups++
			var changed Event
			if c.get(ctx, "/events/"+url.PathEscape(e.ID), nil, &changed) == nil && changed.ID == e.ID {
				e = changed
			}
		}
		if e.overAt(now + clockSkew) {
			events = append(events, e)
		}
	}
	return events
}

// inheritUnits gives the events that name no units those of the program.
func (c *Client) inheritUnits(ctx context.Context, events []Event) {
	var program *struct {
		Descriptors []descriptor `json:"payloadDescriptors"`
	}
	for i := range events {
		if !events[i].lacksUnits() || events[i].inherited {
			continue
		}
		if program == nil {
			if err := c.get(ctx, "/programs/"+url.PathEscape(c.conf.Program), nil, &program); err != nil || program == nil {
				return // Events that need the program report a missing unit. The others still apply.
			}
		}
		events[i].Descriptors = append(events[i].Descriptors, program.Descriptors...)
		events[i].inherited = true
	}
}

// CheckProgram returns an error if the VTN lacks the program. The list of events would just be empty.
func (c *Client) CheckProgram(ctx context.Context) error {
	if c.known {
		return nil
	}
	err := c.get(ctx, "/programs/"+url.PathEscape(c.conf.Program), nil, new(any))
	if workload.KindOf(err) == workload.NotFound {
		return workload.Errorf(workload.NotFound, "%s has no program %q", c.conf.URL, c.conf.Program).Hint("give openadr.program the program's ID, not its name")
	}
	c.known = true // After any other answer, the VTN is not asked again.
	return nil
}

// Sent returns the names of the reports that the VTN has of a report's event and sender. A VTN that does
// not show them has none.
func (c *Client) Sent(ctx context.Context, like Report) (names []string, err error) {
	type sent struct {
		ID   string `json:"id"`
		Name string `json:"reportName"`
	}
	query := url.Values{"programID": {like.program}, "eventID": {like.Event}, "clientName": {like.client}}
	err = search(ctx, &c.session, "/reports", query, func(r sent) string { return r.ID + r.Name }, func(r sent) error {
		names = append(names, r.Name)
		return nil
	})
	refusals := []int{http.StatusBadRequest, http.StatusUnauthorized, http.StatusForbidden, http.StatusNotFound, http.StatusMethodNotAllowed, http.StatusNotImplemented}
	if slices.Contains(refusals, statusOf(err)) {
		return nil, nil
	}
	return names, err
}

// Send sends a report with the draw of each of its intervals.
func (c *Client) Send(ctx context.Context, r Report, drawn func(from, until workload.Instant) Draw) error {
	err := c.post(ctx, "/reports", r.body(drawn))
	if statusOf(err) == http.StatusConflict { // The VTN has it already.
		return nil
	}
	return err
}

// search passes the objects of all pages to each, some of them twice.
func search[T any](ctx context.Context, s *session, path string, query url.Values, id func(T) string, each func(T) error) error {
	query = maps.Clone(query)
	query.Set("limit", strconv.Itoa(pageSize))
	var previous []T
	for n := range maxPages {
		query.Set("skip", strconv.Itoa(n*(pageSize-pageOverlap)))
		var page []T
		if err := s.get(ctx, path, query, &page); err != nil {
			return err
		}
		for _, object := range page {
			if err := each(object); err != nil {
				return err
			}
		}
		// A VTN that ignores limit has sent everything.
		if len(page) != pageSize {
			return nil
		}
		if slices.EqualFunc(page, previous, func(a, b T) bool { return id(a) == id(b) }) {
			return nil // It ignores skip too.
		}
		previous = page
	}
	return workload.Errorf(workload.Exhausted, "%s has more than %d pages", s.address(path), maxPages).Hint("ask the utility to delete old events")
}
