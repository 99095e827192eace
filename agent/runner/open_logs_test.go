package runner

import (
	"os"
	"testing"

	"github.com/sluice-project/sluice/test/expect"
)

func TestARunningJobNamesTheFilesThatItOnlyAppendsTo(t *testing.T) {
	t.Parallel()
	j := newCopiedJob(t, Config{})
	j.start("sh", "-c", "exec 3>>log; echo >model; echo >ready; exec sleep 3600")
	j.awaitFile("ready")
	isLog, started := j.runner.OpenLogs("job")
	expect.Equal(t, "the start is known", started.IsZero(), false)
	for name, want := range map[string]bool{"log": true, "model": false} {
		info, err := os.Stat(j.path(name))
		expect.NoError(t, err)
		expect.Equal(t, name+" is a log", isLog(info), want)
	}
}
