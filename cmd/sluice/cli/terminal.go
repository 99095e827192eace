package cli

import (
	"strings"
	"unicode"

	"golang.org/x/sys/unix"
)

// IsTerminal reports whether a stream is a terminal. A character device alone
// would not do: /dev/null is one.
func IsTerminal(stream any) bool {
	f, ok := stream.(interface{ Fd() uintptr })
	if !ok {
		return false
	}
	_, err := unix.IoctlGetWinsize(int(f.Fd()), unix.TIOCGWINSZ)
	return err == nil
}

// Clean replaces control characters and those that reorder or hide text, so
// that no text from elsewhere can drive or deceive the reader's terminal.
func Clean(s string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsControl(r) || unicode.Is(unicode.Cf, r) {
			return '\uFFFD'
		}
		return r
	}, s)
}
