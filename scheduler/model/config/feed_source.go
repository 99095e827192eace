package config

import (
	"slices"
	"strings"

	"github.com/sluice-project/sluice/workload"
)

// SecretInURL stands in the address of a source for the value of its secret.
const SecretInURL = "{secret}"

// checkKey checks that a source with a secret says where to send it, and the reverse.
func (s FeedSource) checkKey(at string, bad report) {
	placed := strings.Contains(s.URL, SecretInURL)
	switch {
	case strings.Contains(s.URL, workload.Masked):
		bad(at+".url", "has %s where its key was masked; write %s there and name a secret", workload.Masked, SecretInURL)
	case s.Public.Source != "":
		if s.Secret != "" && !priceSources[s.Public.Source].takesKey {
			bad(at+".secret", "is not needed: Sluice reads %s without a key", s.Public.Source)
		}
	case s.Secret == "" && (placed || s.Header != ""):
		bad(at+".secret", "is missing: it names the value for %s or header", SecretInURL)
	case s.Secret != "" && (s.URL == "" || (!placed && s.Header == "")):
		bad(at+".secret", "needs a url with %s in it, or a url and a header", SecretInURL)
	case strings.ContainsAny(s.Header, ":"):
		bad(at+".header", "%q is not the name of a header; its value is the secret", s.Header)
	}
}

// checkPublic checks that a public source has the figure of its feed.
func (s FeedSource) checkPublic(at string, figure Figure, bad report) {
	switch {
	case s.Public == PublicCoin{}:
	case s.URL == "" || s.Path != "" || s.Header != "" || s.Counts != "" || s.hasSeriesOptions():
		bad(at+".public", "needs a url, and goes only with secret and every")
	case !slices.Contains(priceSources[s.Public.Source].figures, figure):
		bad(at+".public.source", "%s gives no %s", s.Public.Source, figure)
	}
}

// hasSeriesOptions reports whether a source sets any option for reading a time series.
func (s FeedSource) hasSeriesOptions() bool {
	return s.Column != "" || len(s.Where) > 0 || s.Zone != "" || s.Times != "" || s.Hours != "" || s.Dates != "" || s.Decimal != ""
}

// ReadsSeries reports whether a feed needs the general reader of time series, which older servers
// lack. Such a feed has a URL without a path, or a series option other than column.
func (s *Set) ReadsSeries() bool {
	for d := range s.OfKind(KindFeed) {
		for _, src := range d.Feed.Sources {
			src.Column = ""
			if (src.URL != "" && src.Path == "") || src.hasSeriesOptions() {
				return true
			}
		}
	}
	return false
}

// ReadsRewards reports a feed with the unit coins, which servers before version 12 refuse.
func (s *Set) ReadsRewards() bool {
	for d := range s.OfKind(KindFeed) {
		if d.Feed != nil && d.Feed.Unit == UnitCoins {
			return true
		}
	}
	return false
}
