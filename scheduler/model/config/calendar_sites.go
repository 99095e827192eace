package config

import "github.com/sluice-project/sluice/workload"

// SitesUnder returns the sites that a calendar applies to. If only is set, it looks at that site alone.
func (s *Set) SitesUnder(c *Calendar, only workload.SiteName) []Document {
	var out []Document
	for site := range s.OfKind(KindSite) {
		if name := workload.SiteName(site.Name); c != nil && (only == "" || name == only) && c.Applies(name, site.Site) {
			out = append(out, site)
		}
	}
	return out
}
