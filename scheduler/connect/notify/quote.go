package notify

import (
	"fmt"
	"slices"
	"strings"
	"unicode"
)

const (
	// A reply that shares leakLength bytes in a row with a secret counts as its echo.
	leakLength = 6
	// minWord is the shortest word of a secret that counts by itself. An escaped URL keeps its words.
	minWord  = 4
	maxQuote = 300 // It counts characters.
)

// quote returns ": " and a receiver's reply, for the end of an error. It returns "" if the reply shows any part of a
// secret. Masking that part would miss an echo that is cut off or escaped.
func quote(reply string, secrets ...string) string {
	reply = sanitize(reply)
	folded := strings.ToLower(reply)
	echoed := func(secret string) bool { return echoes(folded, strings.ToLower(sanitize(secret))) }
	if reply == "" || slices.ContainsFunc(secrets, echoed) {
		return ""
	}
	return fmt.Sprintf(": %.*s", maxQuote, reply)
}

func echoes(reply, secret string) bool {
	size := min(len(secret), leakLength)
	for i := 0; size > 0 && i+size <= len(secret); i++ {
		if strings.Contains(reply, secret[i:i+size]) {
			return true
		}
	}
	words := strings.FieldsFunc(secret, func(c rune) bool { return !unicode.IsLetter(c) && !unicode.IsDigit(c) })
	return slices.ContainsFunc(words, func(word string) bool { return len(word) >= minWord && strings.Contains(reply, word) })
}
