// Package release names the version of a build.
package release

import (
	"runtime/debug"
	"strings"
)

// Next is the version that this source becomes: a build that no tag names is a
// preview of it. It rises in the commit after a release.
const Next = "1.0.0"

// version is set by the linker in a release build, and is empty in any other.
var version string

// Version returns the version of the running program.
func Version() string {
	stamped := ""
	if info, ok := debug.ReadBuildInfo(); ok {
		stamped = info.Main.Version
	}
	return Of(version, stamped)
}

// Of says which version a build is. set is what a release build was given; main is what
// the toolchain stamped for the main module: a tag (`go install ...@v1.2.3`, or `go build`
// at a tag), a time and a commit, or nothing to go by. The answer is always a semantic
// version, without the v of tags.
func Of(set, main string) string {
	if set != "" {
		return strings.TrimPrefix(set, "v")
	}
	main = strings.TrimPrefix(main, "v")
	const none, stamp = "0.0.0-", "20060102150405-0123456789ab"
	switch {
	case main == "" || main[0] < '0' || main[0] > '9': // "(devel)"
		return Next + "-dev"
	case len(main) >= len(none)+len(stamp) && strings.HasPrefix(main, none): // no tag came before
		at, rest := main[len(none):len(none)+14], main[len(none)+15:]
		return Next + "-dev." + at + "+" + strings.ReplaceAll(rest, "+", ".") // a version may have one plus
	}
	return main
}
