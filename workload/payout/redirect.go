package payout

import (
	"net"
	"strings"
)

// minAddressLen is the shortest run of letters and digits that may be an address: a Bitcoin address
// has at least 26. No option of a miner is that long.
const minAddressLen = 26

// findRedirect returns a word of an unexpanded Miner argument that could send money elsewhere: a text
// as long as an address, or a server other than this machine.
func findRedirect(arg string) string {
	for _, word := range words(withoutPlaceholders(arg)) {
		if mayRedirect(word) {
			return word
		}
	}
	return ""
}

func words(arg string) []string {
	return strings.FieldsFunc(arg, func(r rune) bool { return strings.ContainsRune(" \x00=,;\"'", r) })
}

func mayRedirect(word string) bool {
	if strings.HasPrefix(word, "/") {
		return false // It is a file.
	}
	run := 0
	for _, r := range word {
		run++
		if !alphanumeric(r) {
			run = 0
		}
		if run >= minAddressLen {
			return true
		}
	}
	return namesRemoteServer(word)
}

func alphanumeric(r rune) bool {
	return ('0' <= r && r <= '9') || ('A' <= r && r <= 'Z') || ('a' <= r && r <= 'z')
}

// namesRemoteServer reports whether a word names another machine, with a scheme or a port.
func namesRemoteServer(word string) bool {
	_, rest, schemed := strings.Cut(word, "://")
	if !schemed {
		rest = word
	}
	if i := strings.LastIndexByte(rest, '@'); i >= 0 {
		rest = rest[i+1:]
	}
	rest, _, _ = strings.Cut(rest, "/")
	host, port, err := net.SplitHostPort(rest)
	if err != nil {
		host, port = rest, ""
	}
	if ip := net.ParseIP(host); ip != nil {
		return !ip.IsLoopback() && !ip.IsUnspecified() && (schemed || port != "")
	}
	named := host != "" && host != "localhost"
	return named && (schemed || (numeral(port) && strings.Contains(host, ".")))
}

func numeral(s string) bool {
	return s != "" && strings.Trim(s, "0123456789") == ""
}

// withoutPlaceholders replaces each placeholder of an argument with a NUL.
func withoutPlaceholders(arg string) string {
	var b strings.Builder
	for arg != "" {
		open := strings.IndexByte(arg, '{')
		if open < 0 {
			break
		}
		b.WriteString(arg[:open])
		if arg = arg[open:]; strings.HasPrefix(arg, "{{") {
			b.WriteByte('{')
			arg = arg[2:]
			continue
		}
		end := strings.IndexByte(arg, '}')
		if end < 0 {
			break
		}
		b.WriteByte(0)
		arg = arg[end+1:]
	}
	b.WriteString(arg)
	return b.String()
}
