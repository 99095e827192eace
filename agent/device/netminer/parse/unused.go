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
	namesText string
	//go:embed names_avalon.txt
	avalonText string

	knownKeys       = sync.OnceValue(func() map[string]bool { return wordSet(namesText) })
	knownAvalonKeys = sync.OnceValue(func() map[string]bool { return wordSet(avalonText) })
)

func wordSet(text string) map[string]bool {
	out := map[string]bool{}
	for _, w := range strings.Fields(text) {
		out[w] = true
	}
	return out
}

// secretKey matches keys whose values must not be listed, because people share the list.
var secretKey = pattern.New(`pass|pwd|psk|secret|token|salt|api_?key|ssid`)

var digits = pattern.New(`\d+`)

// unusedKeys lists the keys that no reader used, once for each pattern. It omits empty values, secrets
// and known keys.
func (b *builder) unusedKeys() (out []Unused) {
	at := map[string]int{}
	add := func(key, value string) {
		kind := digits.ReplaceAllString(strings.ToLower(key), "#")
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
			add(Sanitize(strings.Join(keys, "."), MaxTextBytes), shorten(text))
		})
	}
	for _, x := range b.avalonFields {
		if strings.Trim(x.value, "0. -") != "" && !knownAvalonKeys()[keyWithoutDigits(x.key)] {
			add(Sanitize(x.key, MaxTextBytes), shorten(Sanitize(x.value, 1<<10)))
		}
	}
	return out
}

// shorten cuts a long value for display.
func shorten(text string) string {
	if len(text) <= maxUnusedValueBytes {
		return text
	}
	return strings.ToValidUTF8(text[:maxUnusedValueBytes], "") + "..."
}

func keyWithoutDigits(key string) string { return digits.ReplaceAllString(normalizeKey(key), "") }
