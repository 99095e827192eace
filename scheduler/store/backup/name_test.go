package backup

import "testing"

// A file is removed by its parsed name, so that name must be exactly the file's.
func FuzzParseName(f *testing.F) {
	for text, scheduled := range map[string]bool{
		"sluice-eu-1-20260102T030405Z.backup":                          true,
		"sluice-eu-1-20260102T030405Z-0123456789ab.backup":             true,
		"sluice-eu-1-20260102T030405Z-0123456789ab-r1790000000.backup": true,
		"sluice-eu-1-20261302T030405Z-0123456789ab.backup":             false,
		"sluice-eu-1-20260102T030405Z-0123456789ab-r007.backup":        false,
		"sluice-eu-1-20260102T030405Z-0123456789ab.backup.gz":          false,
		"sluice-eu-1-before-the-move.backup":                           false,
	} {
		if _, got := ParseName(text); got != scheduled {
			f.Errorf("%s: got scheduled %v, want %v", text, got, scheduled)
		}
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if name, ok := ParseName(text); ok && name.String() != text {
			t.Errorf("got %q, want %q", name, text)
		}
	})
}
