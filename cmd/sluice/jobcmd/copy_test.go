package jobcmd

import (
	"strings"
	"testing"

	"github.com/sluice-project/sluice/cmd/sluice/command"
	"github.com/sluice-project/sluice/cmd/sluice/output"
	"github.com/sluice-project/sluice/proto/client"
	"github.com/sluice-project/sluice/test/expect"
)

func TestACopysLastLineSaysWhatItKeptOrThatItIsWhole(t *testing.T) {
	for want, copied := range map[string]client.Copied{
		"copied 2.0 KiB to out, and verified it\n":                 {},
		"copied 2.0 KiB to out, but kept your version of 1 file\n": {Kept: []string{"a"}},
		"kept out\n": {Kept: []string{"out"}, TargetKept: true},
		"warning: saved A as A-2, because another name differs from it only in case\ncopied 2.0 KiB to out, and verified it\n": {
			Numbered: map[string]string{"A-2": "A"}},
	} {
		var got strings.Builder
		a := &command.App{Printer: output.Printer{Err: &got}}
		copied.Bytes = 2048
		copied.Target = "out"
		expect.NoError(t, showCopy(a, func(client.Progress) (client.Copied, error) { return copied, nil }))
		if !strings.HasSuffix(got.String(), want) {
			t.Errorf("got %q, want it to end with %q", got.String(), want)
		}
	}
}
