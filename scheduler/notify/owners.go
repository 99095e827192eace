package notify

import (
	"net/mail"
	"strings"
	"time"
)

// ownersEvery is the usual time between two letters to one owner: a warning is of use only before the stop.
const ownersEvery = time.Minute

// Owners is the entry by which people are told of their own jobs; nil where the file has none.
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

// Trials are the routes that a test message takes. The owners' mail server writes to its sender.
func (c *Config) Trials() []Route {
	routes := c.Routes()
	if owners := c.Owners(); owners != nil {
		r := *owners
		r.Mail, r.recipient = []string{r.From}, r.From
		routes = append(routes, r)
	}
	return routes
}
