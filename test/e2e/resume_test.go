package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
)

// partScript writes its rank's file into the step's directory when it is asked to save, and then
// waits to be ended. The step is the attempt's number.
const partScript = `save() {
  mkdir $SLUICE_CHECKPOINT_DIR/step
  echo "$RANK@$SLUICE_ATTEMPT" > $SLUICE_CHECKPOINT_DIR/step/$RANK
  echo "{\"step\":$SLUICE_ATTEMPT,\"checkpoint\":true,\"answer\":true,\"path\":\"step\",\"part\":$RANK,\"parts\":2}" >> $SLUICE_PROGRESS
}
trap save USR1
echo "$SLUICE_ATTEMPT/$RANK:" $([ -z "$SLUICE_RESUME_PATH" ] || cat $SLUICE_RESUME_PATH/*). >> $OUT/resumed
while :; do sleep 1 & wait; done
`

func TestEveryRankResumesWithAllPartsOrNoneStarts(t *testing.T) {
	t.Parallel()
	s := newSlurmSite(t, 2)
	id := s.submit(fmt.Sprintf(`kind: Job
name: parts
gang: {gpus: 2, perNode: 1}
run: {command: [sh, -c, %q], env: {OUT: %q}}
checkpoint: {signal: SIGUSR1, grace: 10m, dir: "ckpt/{job}", keep: 1}
`, partScript, s.work))
	await := func(what string, ok func(*sluicev1.Job) bool) {
		t.Helper()
		poll(t, 2*time.Minute, what, func() (bool, string) { j := s.job(id); return ok(j), j.String() })
	}
	resumes := func(attempt int, files string) {
		t.Helper()
		s.running(id, 2*time.Minute)
		for rank := range 2 {
			s.writes("resumed", fmt.Sprintf("%d/%d: %s.\n", attempt, rank, files))
		}
	}
	steps := func(node string) []string {
		found, _ := filepath.Glob(s.h.path(node, "ckpt", id, "epoch-*", "step"))
		return found
	}

	// The directories are local, and the script never exits by itself.
	resumes(1, "")
	s.cli().must("", "job", "requeue", id)
	resumes(2, "0@1 1@1")
	s.cli().must("", "job", "requeue", id)
	resumes(3, "0@2 1@2")
	poll(t, time.Minute, "the first checkpoint is removed", func() (bool, string) {
		return len(steps("n01")) == 1 && len(steps("n02")) == 1, fmt.Sprint(steps("n01"), steps("n02"))
	})

	// One node's part of the third checkpoint vanishes.
	second := steps("n02")[0]
	s.cli().must("", "job", "requeue", "--hold", id)
	await("the job has saved", func(j *sluicev1.Job) bool { return j.Phase == "held" })
	for _, step := range steps("n02") {
		parts, _ := filepath.Glob(filepath.Join(step, "*"))
		if step != second && (len(parts) != 1 || os.Remove(parts[0]) != nil) {
			t.Fatalf("n02 has %v, want one part to remove", parts)
		}
	}
	s.cli().must("", "job", "release", id)
	await("the checkpoint is missed", func(j *sluicev1.Job) bool { return j.Phase == "held" && j.Reason.Code == "CHECKPOINT_MISSING" })
	s.cli().must("", "job", "release", id)
	resumes(6, "0@2 1@2")
	if got := s.read("resumed"); strings.Count(got, "\n") != 8 {
		t.Errorf("a rank has started without the checkpoint:\n%s", got)
	}

	s.cli().must("", "job", "cancel", id)
	await("the job has ended", func(j *sluicev1.Job) bool { return j.Width == 0 })
	s.cli().must("", "job", "requeue", id)
	resumes(7, "0@2 1@2")
}
