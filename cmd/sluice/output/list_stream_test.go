package output

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
)

// pieces remembers the largest write.
type pieces struct {
	text    bytes.Buffer
	largest int
}

func (p *pieces) Write(b []byte) (int, error) {
	p.largest = max(p.largest, len(b))
	return p.text.Write(b)
}

// A list leaves in pieces, which add up to the text of the whole.
func TestLongListsAreWrittenInPieces(t *testing.T) {
	for _, n := range []int{0, 1, 2*csvBatchRows + 1} {
		var gpus []*sluicev1.Gpu
		var items []string
		rows := "id\n"
		for i := range n {
			g := &sluicev1.Gpu{Id: fmt.Sprint("n/", i), MoneyPerHour: &sluicev1.MoneyPerHour{Net: 1}}
			gpus, items, rows = append(gpus, g), append(items, string(wire.JSON(g))), rows+g.Id+"\n"
		}
		var array, file pieces
		var whole bytes.Buffer
		if err := json.Indent(&whole, []byte("["+strings.Join(items, ",")+"]\n"), "", "  "); err != nil {
			t.Fatal(err)
		}
		if err := writeJSONArray(&array, gpus); err != nil || array.text.String() != whole.String() || array.largest > 64<<10 {
			t.Errorf("JSON of %d devices: %v, %d bytes at once: %.200s", n, err, array.largest, &array.text)
		}
		id := []Column[*sluicev1.Gpu]{{Name: "id", Cell: (*sluicev1.Gpu).GetId}}
		if err := writeCSV(&file, id, gpus, 1); err != nil || file.text.String() != rows {
			t.Errorf("CSV of %d devices: %v: %.200s", n, err, &file.text)
		}
	}
}
