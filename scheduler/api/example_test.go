package api

import (
	"os"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/config"
)

// What the page of jobs offers to begin with is a job that every server takes.
func TestTheExampleOfThePageIsAJob(t *testing.T) {
	source, err := os.ReadFile("../web/src/parts/SubmitJob.tsx")
	if err != nil {
		t.Fatal(err)
	}
	_, rest, _ := strings.Cut(string(source), "example = (currency: string) => `")
	text, _, found := strings.Cut(rest, "`;")
	if !found {
		t.Fatal("there is no example")
	}
	job, err := config.ParseJob("job.yaml", []byte(strings.ReplaceAll(text, "${currency}", "USD")))
	if err != nil || job.Run.Command[0] != "sluice" || job.Checkpoint.Dir == "" {
		t.Errorf("%+v, %v", job, err)
	}
}
