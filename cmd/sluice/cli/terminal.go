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

// Columns returns the width of a terminal. It returns 0 for any other stream.
func Columns(stream any) int {
	f, ok := stream.(interface{ Fd() uintptr })
	if !ok {
		return 0
	}
	size, err := unix.IoctlGetWinsize(int(f.Fd()), unix.TIOCGWINSZ)
	if err != nil {
		return 0
	}
	return int(size.Col)
}

// Clean replaces control characters and those that reorder or hide text. Unlike a Terminal, it also
// replaces line ends and tabs, so that a text from elsewhere stays within its line or cell.
func Clean(s string) string { return strings.Map(harmless, s) }

func harmless(r rune) rune {
	if unicode.IsControl(r) || unicode.Is(unicode.Cf, r) {
		return unicode.ReplacementChar
	}
	return r
}
