package statuscmd

import (
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/cmd/sluice/command"
	"github.com/sluice-project/sluice/cmd/sluice/output"
	"github.com/sluice-project/sluice/proto/sluicev1"
)

func TestExplainSaysAFailureFirst(t *testing.T) {
	var out strings.Builder
	a := &command.App{Printer: output.Printer{Out: &out}}
	showGpuExplanation(a, &sluicev1.GpuExplanation{Verdict: "Miner toy ended.", Gpu: &sluicev1.Gpu{Id: "a/0", Use: "failing", Assigned: "mining",
		Failure: &sluicev1.MiningFailure{Code: "CRASH_LOOP", Text: "Miner toy ended by itself: unknown flag", NextMs: time.Now().Add(time.Hour).UnixMilli(), Next: "look"}}})
	lines := strings.Split(out.String(), "\n")
	if len(lines) < 5 || lines[0] != "Miner toy ended." || !strings.HasPrefix(lines[2], "failed ") || !strings.HasSuffix(lines[2], "unknown flag [CRASH_LOOP]") ||
		!strings.HasPrefix(lines[3], "again ") || !strings.Contains(lines[3], "(in ") || !strings.HasPrefix(lines[4], "do ") {
		t.Errorf("got\n%s\nwant the answer, and then the lines failed, again and do", out.String())
	}
}
