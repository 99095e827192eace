package rest

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"reflect"
	"slices"
	"testing"

	"pgregory.net/rapid"
)

// applyDelta applies a delta to a value, as the dashboard does.
func applyDelta(t rapid.TB, from any, change any) any {
	c, ok := change.(map[string]any)
	if !ok {
		t.Fatalf("%v is no change", change)
	}
	if v, ok := c["v"]; ok {
		return v
	}
	if o, ok := c["o"].(map[string]any); ok {
		out := map[string]any{}
		for k, v := range from.(map[string]any) {
			out[k] = v
		}
		if gone, ok := c["d"].([]any); ok {
			for _, k := range gone {
				delete(out, k.(string))
			}
		}
		for k, v := range o {
			out[k] = applyDelta(t, out[k], v)
		}
		return out
	}
	was, out := from.([]any), []any{}
	for _, part := range c["l"].([]any) {
		switch part := part.(type) {
		case map[string]any:
			out = append(out, part["v"])
		case []any:
			i := int(part[0].(float64))
			if n, ok := part[1].(float64); ok {
				out = append(out, was[i:i+int(n)]...)
			} else {
				out = append(out, applyDelta(t, was[i], part[1]))
			}
		}
	}
	return out
}

func decode(t rapid.TB, text []byte) (v any) {
	if err := json.Unmarshal(text, &v); err != nil {
		t.Fatalf("%v in %s", err, text)
	}
	return v
}

// A delta turns the older of two random responses into the newer.
func TestDeltaRoundTrip(t *testing.T) {
	text := func(v any) json.RawMessage {
		out, err := json.Marshal(v)
		if err != nil {
			t.Fatal(err)
		}
		return out
	}
	rapid.Check(t, func(t *rapid.T) {
		thing := rapid.Custom(func(t *rapid.T) map[string]any {
			m := map[string]any{"id": rapid.SampledFrom([]string{"a", "b", "c", "d"}).Draw(t, "id"), "watts": rapid.IntRange(0, 3).Draw(t, "watts"),
				"past": rapid.SliceOfN(rapid.IntRange(0, 3), 0, 30).Draw(t, "past")}
			if rapid.Bool().Draw(t, "told") {
				m["note"] = map[string]any{"text": "why it does what it does, at some length", "at_ms": rapid.IntRange(0, 3).Draw(t, "at")}
			}
			return m
		})
		answer := rapid.Custom(func(t *rapid.T) any {
			return map[string]any{"things": rapid.SliceOfN(thing, 0, 8).Draw(t, "things"), "currency": "USD", "market_ms": rapid.IntRange(0, 9).Draw(t, "now"), "none": nil}
		})
		a, b := text(answer.Draw(t, "from")), text(answer.Draw(t, "to"))
		change := Delta(a, b)
		if got := applyDelta(t, decode(t, a), decode(t, change)); !reflect.DeepEqual(got, decode(t, b)) {
			t.Fatalf("%s\nand %s\nmake %v, want %s", a, change, got, b)
		}
	})
}

// Deltas stay small in the cases that the dashboard meets. UPDATE=1 writes these cases for the dashboard's
// own test.
func TestDeltasAreSmall(t *testing.T) {
	rack := func(n int, watts, more int) (out []any) {
		for i := range n {
			out = append(out, map[string]any{"site": "north", "hall": "h1", "rack": fmt.Sprintf("r%02d", i), "model": "RTX 3080", "use": "mining", "coin": "KAS", "devices": 32, "watts": watts})
		}
		out[3].(map[string]any)["watts"] = watts + more
		return out
	}
	series := func(from int) (out []int) {
		for i := range 60 {
			out = append(out, (from+i)*7%1000)
		}
		return out
	}
	type testCase struct {
		Name     string          `json:"name"`
		From     json.RawMessage `json:"from"`
		To       json.RawMessage `json:"to"`
		Change   json.RawMessage `json:"change"`
		maxBytes int
	}
	var cases []testCase
	for _, c := range []struct {
		name     string
		from, to any
		maxBytes int
	}{
		{"nothing changed", map[string]any{"rows": rack(20, 9000, 0)}, map[string]any{"rows": rack(20, 9000, 0)}, 10},
		{"one of many changed", map[string]any{"rows": rack(20, 9000, 0)}, map[string]any{"rows": rack(20, 9000, 12)}, 90},
		{"one came first", rack(20, 9000, 0)[1:], rack(20, 9000, 0), 200},
		{"one left", rack(20, 9000, 0), slices.Delete(rack(20, 9000, 0), 5, 6), 40},
		{"a series moved on", map[string]any{"watts": series(0)}, map[string]any{"watts": series(2)}, 60},
		{"the last figure of a series changed", map[string]any{"watts": series(0)}, map[string]any{"watts": append(series(0)[:59], 1)}, 60},
		{"it is another thing", map[string]any{"rows": rack(4, 1, 0)}, []any{"now a list of words that have nothing to do with what was there before"}, 200},
		{"a member came and one left", map[string]any{"currency": "USD", "old": "a text of some length", "market_ms": 1, "plan": "the same as before"}, map[string]any{"currency": "USD", "new": 5, "market_ms": 1, "plan": "the same as before"}, 60},
	} {
		o := testCase{Name: c.name, maxBytes: c.maxBytes}
		o.From, _ = json.Marshal(c.from) // Maps and lists always marshal.
		o.To, _ = json.Marshal(c.to)
		o.Change = Delta(o.From, o.To)
		if got := applyDelta(t, decode(t, o.From), decode(t, o.Change)); !reflect.DeepEqual(got, decode(t, o.To)) {
			t.Errorf("%s: %s makes %v", c.name, o.Change, got)
		}
		if len(o.Change) > c.maxBytes {
			t.Errorf("%s: %d bytes, want at most %d: %s", c.name, len(o.Change), c.maxBytes, o.Change)
		}
		cases = append(cases, o)
	}
	text, err := json.MarshalIndent(cases, "", " ")
	if err != nil {
		t.Fatal(err)
	}
	text = append(text, '\n')
	const file = "testdata/changes.json"
	if os.Getenv("UPDATE") != "" {
		if err := os.WriteFile(file, text, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if have, err := os.ReadFile(file); err != nil || !bytes.Equal(have, text) {
		t.Errorf("%s is an old one (%v): UPDATE=1 writes it anew", file, err)
	}
}
