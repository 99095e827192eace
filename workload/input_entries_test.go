package workload

import (
	"fmt"
	"strings"
	"testing"
)

func TestTheEntriesOfInputsAreChecked(t *testing.T) {
	for _, tt := range []struct {
		run           Run
		data, results string
		want          string
	}{
		{Run{}, "a:./data b@0123456789ab:data2/b@1", "7_0:x sweep/0@7:runs/0 sweep/1@8:runs/1", ""},
		{Run{Image: "i"}, "a:/data", "", ""},
		{Run{}, "a:/data", "", "needs a container"},
		{Run{Image: "i"}, "a:/var", "", "that the container needs"},
		{Run{Workdir: "/w"}, "a:data", "", "run.workdir"},
		{Run{Script: "s"}, "a:data", "", "batch script"},
		{Run{}, "a:", "", "no folder within"},
		{Run{}, "a:x/../../y", "", "no folder within"},
		{Run{}, "a:data:ro", "", "no folder within"},
		{Run{}, "a@:data", "", "names no data set"},
		{Run{}, "a:data/a", "b:./data/", "another input"},
		{Run{}, "a", "a/0@7", "second input"},
		{Run{}, "", "a/..@7", "names no job"},
	} {
		got := ""
		tt.run.Data, tt.run.Results = strings.Fields(tt.data), strings.Fields(tt.results)
		tt.run.checkInputs(func(_, format string, args ...any) { got += fmt.Sprintf(format, args...) })
		if !strings.Contains(got, tt.want) || (tt.want == "") != (got == "") {
			t.Errorf("%q and %q: got %q, want %q", tt.data, tt.results, got, tt.want)
		}
	}
}
