// Package testenv tells a test what its machine and its build offer.
package testenv

import (
	"os/exec"
	"runtime/debug"
	"slices"
	"testing"
)

// NeedPrograms skips the test unless all programs are on the PATH.
func NeedPrograms(t testing.TB, names ...string) {
	t.Helper()
	for _, name := range names {
		if _, err := exec.LookPath(name); err != nil {
			t.Skipf("%s is not installed", name)
		}
	}
}

// LongOnly leaves the test to make test-all.
func LongOnly(t testing.TB, why string) {
	t.Helper()
	if testing.Short() {
		t.Skip("not with -short: " + why)
	}
}

// Race reports whether the tests run under the race detector.
func Race() bool {
	info, _ := debug.ReadBuildInfo()
	return slices.Contains(info.Settings, debug.BuildSetting{Key: "-race", Value: "true"})
}
