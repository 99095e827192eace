package config

import (
	"slices"
	"strings"

	"github.com/sluice-project/sluice/workload"
)

// SimilarProfile returns the profile that was probably meant for a model, or "". Drivers often report
// longer names than people write, such as with the vendor.
func (s *Set) SimilarProfile(model workload.ModelName) string {
	want, best := strings.Fields(strings.ToLower(string(model))), ""
	for d := range s.OfKind(KindDeviceProfile) { // The profiles are sorted by name.
		if d.DeviceProfile.priceOnly() {
			continue
		}
		have := strings.Fields(strings.ToLower(d.Name))
		if (within(have, want) || within(want, have)) && len(d.Name) > len(best) {
			best = d.Name
		}
	}
	return best
}

// within reports whether few is a contiguous run of words in many.
func within(few, many []string) bool {
	for i := 0; len(few) > 0 && i+len(few) <= len(many); i++ {
		if slices.Equal(few, many[i:i+len(few)]) {
			return true
		}
	}
	return false
}
