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

// Size is the extent of a campaign: short in make test, and full in make test-all.
func Size[T any](short, full T) T {
	if testing.Short() {
		return short
	}
	return full
}

// Sample returns n evenly spaced cases of a table in make test, and the whole table in make test-all.
func Sample[T any](cases []T, n int) []T {
	if !testing.Short() || len(cases) <= n {
		return cases
	}
	sample := make([]T, n)
	for i := range sample {
		sample[i] = cases[i*len(cases)/n]
	}
	return sample
}

// Race reports whether the tests run under the race detector.
func Race() bool {
	info, _ := debug.ReadBuildInfo()
	return slices.Contains(info.Settings, debug.BuildSetting{Key: "-race", Value: "true"})
}
