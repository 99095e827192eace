package parse

import (
	_ "embed"
	"strings"
	"sync"

	"github.com/sluice-project/sluice/agent/device/netminer/lenient"
	"github.com/sluice-project/sluice/workload/pattern"
)

// Unused is a key of a reply that nobody here knows: newer firmware tells more, or calls it
// otherwise.
type Unused struct {
	Key   string `json:"key"`            // with those that lead to it
	Value string `json:"value"`          // shortened
	More  int    `json:"more,omitempty"` // keys of the same name but for their numbers
}

const (
	unusedLimit = 200
	unusedText  = 48 // bytes of a value
)

// The names of keys that firmware is known to have, without their numbers, as plainKey writes
// them; those of an Avalon's texts stand apart.
var (
	//go:embed names.txt
	namesText string
	//go:embed names_avalon.txt
	avalonText string

	names       = sync.OnceValue(func() map[string]bool { return words(namesText) })
	avalonNames = sync.OnceValue(func() map[string]bool { return words(avalonText) })
)

func words(text string) map[string]bool {
	out := map[string]bool{}
	for _, w := range strings.Fields(text) {
		out[w] = true
	}
	return out
}

// private are keys whose values are nobody's affair: people send this list to others.
var private = pattern.New(`pass|pwd|psk|secret|token|salt|api_?key|ssid`)

var digits = pattern.New(`\d+`)

// unused lists what no reader took, each kind of key once. What says nothing, and what is
// known to be of no use, is left out.
func (b *build) unused() (out []Unused) {
	at := map[string]int{}
	add := func(key, value string) {
		kind := digits.ReplaceAllString(strings.ToLower(key), "#")
		if i, known := at[kind]; known {
			out[i].More++
			return
		}
		if len(out) < unusedLimit {
			at[kind] = len(out)
			out = append(out, Unused{Key: key, Value: value})
		}
	}
	for _, heard := range b.heard {
		heard.Unread(func(keys []string, v, _ lenient.Value) {
			text := Sanitize(v.Peek(), 1<<10)
			if len(keys) == 0 || strings.Trim(text, "0. -") == "" {
				return
			}
			if name := knownName(keys[len(keys)-1]); names()[name] || private.MatchString(name) {
				return
			}
			add(Sanitize(strings.Join(keys, "."), MaxTextBytes), shorten(text))
		})
	}
	for _, x := range b.foreign {
		if strings.Trim(x.value, "0. -") != "" && !avalonNames()[knownName(x.key)] {
			add(Sanitize(x.key, MaxTextBytes), shorten(Sanitize(x.value, 1<<10)))
		}
	}
	return out
}

// shorten cuts a text where a person has seen enough of it.
func shorten(text string) string {
	if len(text) <= unusedText {
		return text
	}
	return strings.ToValidUTF8(text[:unusedText], "") + "..."
}

func knownName(key string) string { return digits.ReplaceAllString(plainKey(key), "") }
