package decide

import (
	"fmt"
	"reflect"
	"strings"
	"testing"
	"testing/iotest"
)

// A file that arrives byte by byte never has a whole object in the buffer, so only the general reader sees it.
func FuzzPlainNumbersReadAsAllOthers(f *testing.F) {
	const offer = `"job":0,"class":1,"width":8,"per_node":4,"net_micro_per_hour":120,"watts_meter":`
	for _, rest := range []string{"7}", "07}", "-7}", "7.5}", "7e1}", "7,}", "}", "7 }", "7", `7,"job":1}`, "999999999999999999}", "9999999999999999999}"} {
		f.Add(offer + rest)
	}
	f.Add(`"class":1,"job":2}`)
	f.Add(`"job":2}`)
	f.Fuzz(func(t *testing.T, object string) {
		text := `{"offers":[{` + object + `]}`
		var got, want struct {
			Offers []Offer `json:"offers"`
		}
		gotErr := read(strings.NewReader(text), &got, Fields)
		wantErr := read(iotest.OneByteReader(strings.NewReader(text)), &want, Fields)
		if fmt.Sprint(gotErr) != fmt.Sprint(wantErr) || (wantErr == nil && !reflect.DeepEqual(got, want)) {
			t.Errorf("%s: got %+v, %v; want %+v, %v", text, got, gotErr, want, wantErr)
		}
	})
}
