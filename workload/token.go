package workload

import "strings"

// ExtractToken extracts a user's token from saved text. Editors and shells add byte order marks, quotes,
// another encoding or a variable's name. Text with no token, or with several, is only trimmed.
func ExtractToken(text string) string {
	const begin = "sluice_"
	text = strings.TrimSpace(strings.ReplaceAll(text, "\x00", "")) // UTF-16 adds NULs.
	_, rest, ok := strings.Cut(text, begin)
	if !ok || strings.Contains(rest, begin) {
		return text
	}
	if end := strings.IndexFunc(rest, func(r rune) bool {
		return r != '_' && (r < '0' || r > '9') && (r < 'a' || r > 'z') && (r < 'A' || r > 'Z')
	}); end >= 0 {
		rest = rest[:end]
	}
	return begin + rest
}
