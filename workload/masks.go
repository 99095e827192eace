package workload

import (
	"strings"

	"github.com/sluice-project/sluice/workload/pattern"
)

// Masked replaces a secret in text that is shown.
const Masked = "***"

var (
	addressInText = pattern.New(`[A-Za-z][A-Za-z0-9+.-]*://[^\s"']+`)
	nameOfKey     = pattern.New(`(?i)key|token|secret|passw|pwd|auth|sig|cred|app_?id`)
	// A plain value lists short words, dates or codes: bitcoin,kaspa or 2026-01-31 or A44.
	plainValue = pattern.New(`^(?:(?:[A-Za-z_-]{0,16}|[0-9.:-]{1,10}|[A-Za-z0-9]{1,4})(?:,|%2C|$))*$`)
	longWord   = pattern.New(`^[A-Za-z0-9_=-]{16,}$`)
	dateField  = pattern.New(`\{(?:yyyy|mm|dd)\}[^,]*`)
)

// MaskURLSecrets masks whatever may be a secret in the URLs of a text: passwords, query values other than
// short words and dates, and path segments that look random.
func MaskURLSecrets(text string) string {
	return addressInText.Get().ReplaceAllStringFunc(text, func(address string) string {
		end := len(strings.TrimRight(address, ",]"))
		return maskAddress(address[:end]) + address[end:]
	})
}

func maskAddress(address string) string {
	scheme, rest, _ := strings.Cut(address, "://")
	rest, query, asks := strings.Cut(rest, "?")
	parts := strings.Split(rest, "/")
	if at := strings.LastIndexByte(parts[0], '@'); at >= 0 {
		hidden := Masked // A user name without a password is often a token.
		if user, _, both := strings.Cut(parts[0][:at], ":"); both && !looksRandom(user) {
			hidden = user + ":" + Masked
		}
		parts[0] = hidden + parts[0][at:]
	}
	for i := 1; i < len(parts); i++ {
		if looksRandom(parts[i]) {
			parts[i] = Masked
		}
	}
	out := scheme + "://" + strings.Join(parts, "/")
	if !asks {
		return out
	}
	pairs := strings.Split(query, "&")
	for i, pair := range pairs {
		name, value, named := strings.Cut(pair, "=")
		switch {
		case !named && looksRandom(pair):
			pairs[i] = Masked
		case !named || value == "{secret}":
		case nameOfKey.Get().MatchString(name) || !plainValue.Get().MatchString(dateField.Get().ReplaceAllString(value, "")):
			pairs[i] = name + "=" + Masked
		}
	}
	return out + "?" + strings.Join(pairs, "&")
}

func looksRandom(word string) bool {
	return longWord.Get().MatchString(word) && strings.ContainsAny(word, "0123456789") && strings.Count(word, "-")+strings.Count(word, "_") <= len(word)/8
}
