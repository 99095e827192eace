package payout

import (
	"net"
	"strings"
)

// shortest is how many letters and digits in a row may be an address: one of Bitcoin has
// 26 at least. No option of a miner is that long.
const shortest = 26

// stray finds, in an argument as its Miner document has it, what could lead money
// elsewhere: a text as long as an address, or a server that is not this machine.
func stray(arg string) string {
	for _, word := range words(literal(arg)) {
		if leadsAway(word) {
			return word
		}
	}
	return ""
}

func words(arg string) []string {
	return strings.FieldsFunc(arg, func(r rune) bool { return strings.ContainsRune(" \x00=,;\"'", r) })
}

func leadsAway(word string) bool {
	if strings.HasPrefix(word, "/") {
		return false // a file
	}
	run := 0
	for _, r := range word {
		run++
		if !alphanumeric(r) {
			run = 0
		}
		if run >= shortest {
			return true
		}
	}
	return leads(word)
}

func alphanumeric(r rune) bool {
	return ('0' <= r && r <= '9') || ('A' <= r && r <= 'Z') || ('a' <= r && r <= 'z')
}

// leads reports whether a word names another machine and a port of it.
func leads(word string) bool {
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

// literal is an argument without its placeholders, with a NUL for each.
func literal(arg string) string {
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
