package e2e

import (
	"regexp"
	"testing"

	"github.com/sluice-project/sluice/test/testenv"
)

func TestGuideToServing(t *testing.T) {
	testenv.NeedPrograms(t, "python3")
	t.Parallel()
	out := newSlurmSite(t, 1).runGuide(t, "jobs/serving.md")
	for _, want := range []string{`service default/hello added`, `http://\S+:19\d\d\d`, `hello +default +serves +1 +1 +1 to 4 `, `from 0 to 1 replica`, `service default/hello deleted`, `vllm:num_requests_running`} {
		if !regexp.MustCompile(want).MatchString(out) {
			t.Errorf("the commands print no %q:\n%s", want, out)
		}
	}
}
