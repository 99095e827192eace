package admission

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
)

func TestAJobOfARemovedLinuxUserIsNotQueuedAgain(t *testing.T) {
	asAnn := runs(workload.Run{User: "ann"})
	removed := func(s *scene) { s.change.Job.FormerLinuxUser = &config.User{Name: "ann"} }
	verdicts{
		"a present user":          {"", []step{asAnn, failed, requeue}},
		"a former one, same name": {"who was removed", []step{asAnn, failed, removed, requeue}},
	}.check(t)
}
