package tabular

import "github.com/sluice-project/sluice/scheduler/config"

// Options hold what a Feed or a person says about a series, beyond what its file states. If neither settles a
// question, the reader returns an error that asks it.
type Options struct {
	config.FeedSource // Only the keys that describe a series are used.
	// Unit and Currency are those in which the values are returned. If both are empty, the file's own apply.
	Unit, Currency string
	// Label keeps the rows that have this text in some column, such as HB_WEST. Without any, the error is NotFound.
	Label string
	// SiteZone is the zone of times that do not state one.
	SiteZone string
	// Bounded turns off the check for jumps, because a person has set limits for the values.
	Bounded bool
	// AnyCurrency accepts prices in another currency, without converting them.
	AnyCurrency bool
	// Converts lists the pairs of currencies for which the values serve as the exchange rate.
	Converts [][2]string
}
