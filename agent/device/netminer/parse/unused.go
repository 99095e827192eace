package parse

import (
	_ "embed"
	"strings"
	"sync"

	"github.com/sluice-project/sluice/agent/device/netminer/lenient"
	"github.com/sluice-project/sluice/workload/pattern"
)

// Unused is an unknown key in a reply. Newer firmware may have added or renamed it.
type Unused struct {
	Key   string `json:"key"`            // Key is the full path.
	Value string `json:"value"`          // Value may be shortened.
	More  int    `json:"more,omitempty"` // More counts further keys that differ only in their digits.
}

const (
	maxUnusedKeys       = 200
	maxUnusedValueBytes = 48
)

// These files list the known keys, normalised and without digits. The keys of Avalon's bracket strings
// have their own file.
var (
	//go:embed names.txt
	knownKeysText string
	//go:embed names_avalon.txt
	knownAvalonKeysText string

	knownKeys       = sync.OnceValue(func() map[string]bool { return wordSet(knownKeysText) })
	knownAvalonKeys = sync.OnceValue(func() map[string]bool { return wordSet(knownAvalonKeysText) })
)

func wordSet(text string) map[string]bool {
	out := map[string]bool{}
	for _, w := range strings.Fields(text) {
		out[w] = true
	}
	return out
}

// secretKey matches keys that may hold secrets. The list of unused keys omits them, because users share it.
var secretKey = pattern.New(`pass|pwd|psk|secret|token|salt|api_?key|ssid`)

var digitsPattern = pattern.New(`\d+`)

// unusedKeys lists the reply keys that the parser did not use. Keys that differ only in their digits share one
// entry. It omits empty values, secrets and known keys.
func (b *reportBuilder) unusedKeys() (out []Unused) {
	at := map[string]int{}
	add := func(key, value string) {
		kind := digitsPattern.ReplaceAllString(strings.ToLower(key), "#")
		if i, known := at[kind]; known {
			out[i].More++
			return
		}
		if len(out) < maxUnusedKeys {
			at[kind] = len(out)
			out = append(out, Unused{Key: key, Value: value})
		}
	}
	for _, reply := range b.replies {
		reply.Unread(func(keys []string, v, _ lenient.Value) {
			text := Sanitize(v.Peek(), 1<<10)
			if len(keys) == 0 || strings.Trim(text, "0. -") == "" {
				return
			}
			if name := keyWithoutDigits(keys[len(keys)-1]); knownKeys()[name] || secretKey.MatchString(name) {
				return
			}
			add(Sanitize(strings.Join(keys, "."), MaxTextBytes), truncateValue(text))
		})
	}
	for _, x := range b.avalonFields {
		if strings.Trim(x.value, "0. -") != "" && !knownAvalonKeys()[keyWithoutDigits(x.key)] {
			add(Sanitize(x.key, MaxTextBytes), truncateValue(Sanitize(x.value, 1<<10)))
		}
	}
	return out
}

// truncateValue cuts a long value for display.
func truncateValue(text string) string {
	if len(text) <= maxUnusedValueBytes {
		return text
	}
	return strings.ToValidUTF8(text[:maxUnusedValueBytes], "") + "..."
}

func keyWithoutDigits(key string) string {
	return digitsPattern.ReplaceAllString(normalizeKey(key), "")
}
