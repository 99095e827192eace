package doctor

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload/display"
)

// secretSuffixes are the endings of variable names that usually hold credentials.
var secretSuffixes = []string{"_KEY", "_TOKEN", "_SECRET", "_PASSWORD", "_PASSWD"}

// checkPlaintextSecrets reports jobs whose documents seem to contain a credential. It stays in the
// history for good, and whoever may read the job can read it.
func (c Checkup) checkPlaintextSecrets(jobs []*sluicev1.Job) {
	var found []string
	for _, j := range jobs {
		spec, err := config.ParseJob("job", []byte(j.GetSpecYaml()))
		if err != nil {
			continue // The job was written by another version.
		}
		for _, name := range slices.Sorted(maps.Keys(spec.Run.Env)) {
			if spec.Run.Env[name] != "" && slices.ContainsFunc(secretSuffixes, func(end string) bool { return strings.HasSuffix(strings.ToUpper(name), end) }) {
				found = append(found, j.GetId()+" ("+name+")")
				break
			}
		}
	}
	if len(found) > 0 {
		c.Advise("secrets", "sluice secret set NAME, and run.secrets in the job: docs/jobs/secrets.md",
			"job documents contain keys in plain text: %s", display.FirstFew(found))
	}
}

// UnreadableSecretsAdvice is the next step for the secrets of UnreadableSecrets.
const UnreadableSecretsAdvice = "their owners set them again with sluice secret set NAME, or delete them"

// UnreadableSecrets names the secrets that the cluster cannot decrypt, each with its owner.
func UnreadableSecrets(all []*sluicev1.Secret) (names []string) {
	for _, s := range all {
		if s.GetUnreadable() {
			names = append(names, s.GetName()+" of "+cmp.Or(s.GetTenant(), s.GetPerson(), "the policy"))
		}
	}
	return names
}

func (c Checkup) checkUnreadableSecrets(all []*sluicev1.Secret) {
	if names := UnreadableSecrets(all); len(names) > 0 {
		c.Warn("secrets", UnreadableSecretsAdvice, "the cluster cannot decrypt %s", display.FirstFew(names))
	}
}
