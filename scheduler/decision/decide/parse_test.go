package decide

import (
	"encoding/json"
	"strings"
	"testing"
)

// A certificate may hold pointers and trees: what reads files copes with them.
func TestReadingFollowsPointersAndTrees(t *testing.T) {
	type node struct {
		Fix  *int64  `json:"fix,omitempty"`
		Kind int8    `json:"kind"`
		Key  uint64  `json:"key,omitempty"`
		Sons []*node `json:"sons,omitempty"`
	}
	const in = `{"kind":1,"sons":[{"fix":-3,"kind":-2},{"kind":0,"key":18446744073709551615,"sons":[{"kind":5}]}]}`
	var n node
	if err := read(strings.NewReader(in), &n, nil); err != nil {
		t.Fatal(err)
	}
	if b, _ := json.Marshal(n); string(b) != in {
		t.Errorf("read as %s", b)
	}
	deep := strings.Repeat(`{"kind":0,"sons":[`, 100_000)
	for in, want := range map[string]string{`{"kind":300}`: "beyond any figure", `{"kind":0,"key":-1}`: "from 0 to", `{"sons":[{"kind":1}]}`: `has no "kind"`, deep: "nested deeper"} {
		if err := read(strings.NewReader(in), &n, nil); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.40s: %v", in, err)
		}
	}
}
