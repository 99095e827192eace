package tabular

import "github.com/sluice-project/sluice/scheduler/model/config"

// Options are the settings with which a Feed or a user describes a series, beyond what its file states. If the file
// is still ambiguous, the reader returns an error that names the option to set.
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
	// Converts lists the pairs of currencies between which the caller will convert, with the values as exchange rates.
	Converts [][2]string
}
