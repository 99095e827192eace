package gpucmd

import (
	"bytes"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/cmd/sluice/command"
	"github.com/sluice-project/sluice/cmd/sluice/output"
	"github.com/sluice-project/sluice/proto/sluicev1"
)

func TestTheGreatestLossStandsFirst(t *testing.T) {
	var out bytes.Buffer
	a := &command.App{Printer: output.Printer{Out: &out, Err: &out, Env: func(string) string { return "" }}}
	a.View.Format, a.View.Sort = "table", []string{"loss"}
	err := DeviceList(a, new("USD")).Show(&a.Printer, []*sluicev1.Gpu{{Id: "h1/0"}, {Id: "h1/1", LossPerHour: 50_000, UsualHashrate: 120e15}, {Id: "h1/2", LossPerHour: 196_000, UsualHashrate: 120e15}})
	lines := strings.Split(out.String(), "\n")
	if err != nil || len(lines) != 5 || !strings.Contains(lines[0], "LOSS USD/h") || !strings.HasPrefix(lines[1], "h1/2") || !strings.Contains(lines[1], "0.1960  120.00 TH/s") || !strings.HasPrefix(lines[3], "h1/0") {
		t.Errorf("%v\n%s", err, &out)
	}
}
