package main

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/store/backup"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestABackupSaysWhetherItHasItsDatasets(t *testing.T) {
	t.Parallel()
	withSet := state.New()
	withSet.Data.Sets = map[string]state.DataSet{"red/a": {Versions: []state.SetVersion{{Tree: workload.Tree{Dir: "p/red/set-a", Manifest: "m"}}}}}
	for datasets, c := range map[backup.Datasets]struct {
		state *state.State
		code  string
	}{backup.Complete: {state.New(), ""}, backup.Omitted: {withSet, "exit 1"}} {
		tr := newTranscript(t)
		run := func(line string) string {
			tr.begin(nil)
			return tr.run(line, "", "")
		}
		name := backup.Name{Cluster: "lab", Taken: time.UnixMilli(base)}.String()
		var file bytes.Buffer
		expect.NoError(t, backup.WriteWith(&file, backup.Header{Cluster: "lab", TreesOnServers: new(len(c.state.Data.Sets))}, backup.Body{State: c.state}, nil))
		expect.NoError(t, os.WriteFile(filepath.Join(tr.dir, name), file.Bytes(), 0o600))

		inspect := "sluice cluster snapshot inspect @/" + name
		exit := regexp.MustCompile(`(?m)^exit .*`)
		expect.Equal(t, "the exit of an inspection", exit.FindString(run(inspect)), "")
		expect.Equal(t, "the exit of one that requires the datasets", exit.FindString(run(inspect+" --require-datasets")), c.code)
		for line, want := range map[string]string{
			inspect:              "| file ",
			inspect + " -o json": fmt.Sprintf(`"datasets": %q`, datasets),
			"sluice cluster snapshot list @/ -o json": fmt.Sprintf(`"datasets": %q`, datasets),
		} {
			if got := run(line); !strings.Contains(got, want) {
				t.Errorf("%s: got\n%s\nwant %s in it", line, got, want)
			}
		}
	}
}
