package verify

import (
	"os"
	"testing"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/decision/decide/solve"
)

// A result that an earlier solver wrote stays valid, with all its cases, whatever today's would find.
func TestAnEarlierResultWithATreeVerifies(t *testing.T) {
	f, err := os.Open("testdata/earlier-result.json")
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	r, err := decide.ReadResult(f)
	if err != nil || len(r.Cert.Tree) < 3 {
		t.Fatalf("%d cases: %v", len(r.Cert.Tree), err)
	}
	p := solve.Generate(60, 16, solve.ShapeDefault, 6)
	if err := Verify(&p, &r); err != nil {
		t.Error(err)
	}
}
