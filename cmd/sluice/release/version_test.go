package release

import (
	"regexp"
	"testing"
)

// semantic is the pattern that semver.org gives, without its groups.
var semantic = regexp.MustCompile(`^(0|[1-9]\d*)\.(0|[1-9]\d*)\.(0|[1-9]\d*)(-(0|[1-9]\d*|\d*[a-zA-Z-][0-9a-zA-Z-]*)(\.(0|[1-9]\d*|\d*[a-zA-Z-][0-9a-zA-Z-]*))*)?(\+[0-9a-zA-Z-]+(\.[0-9a-zA-Z-]+)*)?$`)

func TestEveryBuildHasASemanticVersion(t *testing.T) {
	for _, c := range []struct{ set, main, want string }{
		{"1.2.3", "(devel)", "1.2.3"},
		{"v1.2.3-rc.1", "", "1.2.3-rc.1"},
		{"", "v1.2.3", "1.2.3"}, // go install ...@v1.2.3, go build at the tag
		{"", "v1.2.3+dirty", "1.2.3+dirty"},
		{"", "v1.2.4-0.20261220105048-daf0e11a4c5b", "1.2.4-0.20261220105048-daf0e11a4c5b"}, // after the tag
		{"", "v0.0.0-20261220105048-daf0e11a4c5b", Next + "-dev.20261220105048+daf0e11a4c5b"},
		{"", "v0.0.0-20261220105048-daf0e11a4c5b+dirty", Next + "-dev.20261220105048+daf0e11a4c5b.dirty"},
		{"", "(devel)", Next + "-dev"}, // -buildvcs=false, or no repository
		{"", "", Next + "-dev"},
		{"", "v0.0.0-short", "0.0.0-short"},
	} {
		if got := Of(c.set, c.main); got != c.want || !semantic.MatchString(got) {
			t.Errorf("set %q, stamped %q: %q, want %q", c.set, c.main, got, c.want)
		}
	}
}
