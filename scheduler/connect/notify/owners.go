package notify

import (
	"net/mail"
	"strings"
	"time"
)

// ownersEvery is the default gap between mails to one owner. It is short, as a warning helps only before the stop.
const ownersEvery = time.Minute

// Owners returns the entry that notifies people of their own jobs, or nil if there is none.
func (c *Config) Owners() *Route {
	for i := range c.To {
		if c.To[i].Owners {
			return &c.To[i]
		}
	}
	return nil
}

// For is the route to one owner: to their name where that is an address, else to their name in the
// entry's domain. It reports false where the two make no plain address.
func (r Route) For(owner string) (Route, bool) {
	if !strings.Contains(owner, "@") {
		owner += "@" + r.Domain
	}
	if a, err := mail.ParseAddress(owner); err != nil || a.Address != owner {
		return Route{}, false
	}
	r.Mail, r.recipient = []string{owner}, owner
	return r, true
}

// TestRoutes returns the routes for a test message. The owners' entry sends it to its own From address.
func (c *Config) TestRoutes() []Route {
	routes := c.Routes()
	if owners := c.Owners(); owners != nil {
		r := *owners
		r.Mail, r.recipient = []string{r.From}, r.From
		routes = append(routes, r)
	}
	return routes
}
