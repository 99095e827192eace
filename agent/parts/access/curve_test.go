package access

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/agent/runner/shim"
)

func TestCurveKeepsTheShapeOfALongJob(t *testing.T) {
	file := filepath.Join(t.TempDir(), "progress")
	if text, err := readCurve(&shim.Spec{Progress: file}); err != nil || len(text) != 0 {
		t.Errorf("a job that tells nothing: %q, %v", text, err)
	}
	var b strings.Builder
	const steps = 100_003
	for i := 1; i <= steps; i++ {
		fmt.Fprintf(&b, "{\"step\":%d,\"loss\":%d}\n", i, steps-i)
		if i%1000 == 0 {
			fmt.Fprintf(&b, "{\"step\":%d,\"checkpoint\":true}\r\nnot a line of ours %s\n", i, strings.Repeat("x", 10_000))
		}
	}
	if err := os.WriteFile(file, []byte(b.String()), 0o600); err != nil {
		t.Fatal(err)
	}
	text, err := readCurve(&shim.Spec{Progress: file})
	lines := strings.Split(strings.TrimSpace(string(text)), "\n")
	if err != nil || len(lines) < curvePoints || len(lines) > 2*curvePoints+curveSaves+1 {
		t.Fatalf("%d lines, %v", len(lines), err)
	}
	if saves := strings.Count(string(text), "checkpoint"); saves != 100 {
		t.Errorf("%d of 100 checkpoints", saves)
	}
	last, widest := 0, 0
	for _, l := range lines {
		step := 0
		if _, err := fmt.Sscanf(l, `{"step":%d,`, &step); err != nil || step < last {
			t.Fatalf("%q after step %d: %v", l, last, err)
		}
		last, widest = step, max(widest, step-last)
	}
	if !strings.HasPrefix(lines[0], `{"step":1,`) || last != steps || widest > steps/curvePoints*2 {
		t.Errorf("from %s to step %d with a gap of %d", lines[0], last, widest)
	}
	link := filepath.Join(t.TempDir(), "progress")
	if err := os.Symlink(file, link); err != nil {
		t.Fatal(err)
	}
	if text, err := readCurve(&shim.Spec{Progress: link}); err == nil {
		t.Errorf("a link is followed: %d bytes", len(text))
	}
}
