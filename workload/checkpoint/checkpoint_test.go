package checkpoint

import (
	"math"
	"strconv"
	"strings"
	"testing"
)

func TestParseLine(t *testing.T) {
	digest := strings.Repeat("aB", 32)
	for _, tt := range []struct {
		line string
		want Line
		bad  string
	}{
		{line: `{"step":3}`, want: Line{Step: 3}},
		{line: ` {"step":3,"steps":9,"other":[1]}` + "\r\n", want: Line{Step: 3, Steps: 9}},
		{line: `{"step":0,"checkpoint":true}`, want: Line{Checkpoint: true}},
		{line: `{"step":4,"checkpoint":true,"part":3,"parts":8}`, want: Line{Step: 4, Checkpoint: true, Part: 3, Parts: 8}},
		{line: `{"step":4,"finished":true}`, want: Line{Step: 4, Finished: true}},
		{line: `{"step":4,"checkpoint":true,"path":"a/b","bytes":7,"sha256":"` + digest + `","save_ms":12}`,
			want: Line{Step: 4, Checkpoint: true, Path: "a/b", Bytes: 7, SHA256: strings.ToLower(digest), SaveMs: 12}},
		{line: `{"steps":3}`, bad: "no step"},
		{line: `{"step":-1}`, bad: "negative"},
		{line: `{"step":1,"bytes":-1}`, bad: "negative"},
		{line: `{"step":1.5}`, bad: "json"},
		{line: `{"step":1,"loss":NaN}`, bad: "invalid"},
		{line: `{"step":1,"path":"a","sha256":"12"}`, bad: "64"},
		{line: `{"step":1,"sha256":"` + digest + `"}`, bad: "without a path"},
		{line: `{"step":1,"path":"\u0000"}`, bad: "no text"},
		{line: `step 3`, bad: "invalid"},
		{line: `{"step":1,"x":"` + strings.Repeat("y", MaxLine) + `"}`, bad: "longer"},
	} {
		got, err := ParseLine([]byte(tt.line))
		if tt.bad != "" {
			if err == nil || !strings.Contains(err.Error(), tt.bad) {
				t.Errorf("%.60s: %v, want an error with %q", tt.line, err, tt.bad)
			}
			continue
		}
		if err != nil || got != tt.want {
			t.Errorf("%s: %+v, %v", tt.line, got, err)
		}
	}
}

func TestALineMaySayWhetherItAnswers(t *testing.T) {
	for line, want := range map[string]string{`{"step":3}`: "", `{"step":3,"answer":true}`: "true", `{"step":3,"answer":false}`: "false"} {
		l, err := ParseLine([]byte(line))
		got := ""
		if l.Answer != nil {
			got = strconv.FormatBool(*l.Answer)
		}
		if err != nil || got != want || string(l.Encode()) != line+"\n" {
			t.Errorf("%s: %q, %v, written as %s", line, got, err, l.Encode())
		}
	}
}

func TestALossThatIsNoNumberCostsTheLossAlone(t *testing.T) {
	nan := math.NaN()
	l, err := ParseLine(Line{Step: 5, Steps: 6, Loss: &nan}.Encode())
	if err != nil || l != (Line{Step: 5, Steps: 6}) {
		t.Errorf("%+v, %v", l, err)
	}
}

func TestMarkers(t *testing.T) {
	for name, want := range map[string]bool{MarkerName(0): true, MarkerName(511): true, ".sluice-saved-.json": false, ".sluice-saved-x.json": false, "ckpt-1.bin": false, ".sluice-saved-0.json.tmp": false} {
		if IsMarker(name) != want {
			t.Errorf("%s: %v", name, !want)
		}
	}
}

func FuzzParseLine(f *testing.F) {
	f.Add([]byte(`{"step":3,"steps":9,"loss":1e300}`))
	f.Add([]byte(`{"step":4,"checkpoint":true,"path":"a/b","bytes":7,"sha256":"` + strings.Repeat("0f", 32) + `","save_ms":12}`))
	f.Add([]byte(`{"step":9223372036854775807}`))
	f.Fuzz(func(t *testing.T, data []byte) {
		l, err := ParseLine(data)
		if err != nil {
			return
		}
		again, err := ParseLine(l.Encode())
		if err != nil || again.Step != l.Step || again.Path != l.Path || again.SHA256 != l.SHA256 || again.Checkpoint != l.Checkpoint {
			t.Errorf("%+v is written and read as %+v: %v", l, again, err)
		}
	})
}

func TestAPartMustBeOneOfItsParts(t *testing.T) {
	for _, keys := range []string{`"part":2,"parts":2`, `"part":1`, `"part":-1,"parts":2`, `"parts":-1`, `"parts":65537`} {
		if l, err := ParseLine([]byte(`{"step":1,"checkpoint":true,` + keys + `}`)); err == nil {
			t.Errorf("%s is read as %+v", keys, l)
		}
	}
}
