package decide_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"reflect"
	"runtime"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/decision/decide/decidetest"
	"github.com/sluice-project/sluice/scheduler/decision/decide/solve"
)

func TestAProblemIsWrittenAsEncodingJSONWritesIt(t *testing.T) {
	for _, p := range []decide.Problem{{}, {Zones: []decide.Zone{}}, decidetest.Sample(), solve.Generate(5000, 400, solve.ShapeDefault, 1)} {
		var got, want bytes.Buffer
		if err := errors.Join(decide.WriteProblem(&got, &p), json.NewEncoder(&want).Encode(p)); err != nil {
			t.Fatal(err)
		}
		if !bytes.Equal(got.Bytes(), want.Bytes()) {
			t.Errorf("%d offers: %d bytes differ from the %d wanted", len(p.Offers), got.Len(), want.Len())
		}
	}
}

func TestAFileMayArriveInAnyPieces(t *testing.T) {
	want := decidetest.Sample()
	text, _ := json.MarshalIndent(want, "", "\t")
	text = bytes.ReplaceAll(bytes.Replace(text, []byte(`"zones"`), []byte(`"z\u006fnes"`), 1), []byte("\n"), []byte("\r\n"))
	got, err := decide.ReadProblem(iotest.OneByteReader(bytes.NewReader(text)))
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Fatalf("byte by byte: %v", err)
	}
	broken := errors.New("the disk is gone")
	for n := 0; n < len(text); n += 7 {
		_, err := decide.ReadProblem(bytes.NewReader(text[:n]))
		e, ok := errors.AsType[*decide.FileError](err)
		if !ok || !strings.Contains(e.Problem, "ends here") || e.Line != 1+bytes.Count(text[:n], []byte("\n")) {
			t.Fatalf("cut after %d bytes: %v", n, err)
		}
		if _, err := decide.ReadProblem(io.MultiReader(bytes.NewReader(text[:n]), iotest.ErrReader(broken))); !errors.Is(err, broken) {
			t.Fatalf("a reader that fails after %d bytes: %v", n, err)
		}
	}
}

func TestTextThatIsNotJSONIsRefused(t *testing.T) {
	for text, want := range map[string]string{
		`{"coins": 1,}`:             "'}' stands where the name of a field belongs",
		`{"coins" 1}`:               "coins: is not JSON: 1 stands where a colon belongs",
		`{"coins": 1 "tenants": 1}`: "where a comma or '}' belongs",
		`{"coins": 01}`:             `"01" is no value`,
		`{"coins": +1}`:             `"+1" is no value`,
		`{"coins": }`:               "stands where a value belongs",
		`{"zones": [,]}`:            "zones[0]: is not JSON",
		`{"co\qins": 1}`:            "is not JSON",
		"{\"coins: 1,\n}":           "not closed on its line",
		`{"coins": ` + strings.Repeat("1", 1<<17): "coins: is longer than 64 KiB",
	} {
		if got := judge([]byte(text)); !strings.Contains(got, want) {
			t.Errorf("%.40s: %q, want %q", text, got, want)
		}
	}
}

// Reading allocates the lists while they grow, and neither the text nor its tokens.
func TestReadingDoesNotHoldTheText(t *testing.T) {
	p := solve.Generate(10_000, 1000, solve.ShapeDefault, 1)
	text, _ := json.Marshal(p)
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	if _, err := decide.ReadProblem(bytes.NewReader(text)); err != nil {
		t.Fatal(err)
	}
	runtime.ReadMemStats(&after)
	if n := after.Mallocs - before.Mallocs; n > uint64(len(p.Offers)/4) {
		t.Errorf("%d allocations for %d offers", n, len(p.Offers))
	}
}
