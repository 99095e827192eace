package gpucmd

import (
	"bytes"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/cmd/sluice/command"
	"github.com/sluice-project/sluice/cmd/sluice/output"
	"github.com/sluice-project/sluice/proto/sluicev1"
)

func TestOnlyTheTableMarksTheUseOfADegradedASIC(t *testing.T) {
	devices := []*sluicev1.Gpu{{Id: "a01/3", Model: "S19", Kind: "asic", Use: "mining", Health: "degraded"}}
	for format, want := range map[string]string{"table": " mining, degraded ", "csv": "a01/3,S19,mining,,"} {
		var out bytes.Buffer
		a := &command.App{Printer: output.Printer{Out: &out, Err: &out, Env: func(string) string { return "" }}}
		a.View.Format = format
		err := DeviceList(a, new("USD")).Show(&a.Printer, devices)
		if err != nil || !strings.Contains(out.String(), want) {
			t.Errorf("%s: got %q and %v, want %q in it", format, &out, err, want)
		}
	}
}
