package cli

import (
	"strings"
	"unicode"

	"golang.org/x/term"
)

// IsTerminal reports whether a stream is a terminal. A character device alone
// would not do: /dev/null is one.
func IsTerminal(stream any) bool {
	f, ok := stream.(interface{ Fd() uintptr })
	return ok && term.IsTerminal(int(f.Fd()))
}

// Size returns the size of a terminal. It returns zeros for any other stream.
func Size(stream any) (columns, rows int) {
	f, ok := stream.(interface{ Fd() uintptr })
	if !ok {
		return 0, 0
	}
	columns, rows, err := term.GetSize(int(f.Fd()))
	if err != nil {
		return 0, 0
	}
	return columns, rows
}

// Columns returns the width of a terminal. It returns 0 for any other stream.
func Columns(stream any) int {
	columns, _ := Size(stream)
	return columns
}

// EnterRawMode passes every key of a terminal on as it is typed, until the returned function is called.
func EnterRawMode(stream any) (restore func()) {
	f, ok := stream.(interface{ Fd() uintptr })
	if !ok {
		return func() {}
	}
	before, err := term.MakeRaw(int(f.Fd()))
	if err != nil {
		return func() {}
	}
	return func() { term.Restore(int(f.Fd()), before) }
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
