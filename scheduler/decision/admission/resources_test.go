package admission

import (
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestWhatATenantAdmits(t *testing.T) {
	deleted := func(s *scene) { s.view.DeletedTenants = map[workload.TenantName]workload.JobID{"old": 10} }
	old, asEve := tenant("old"), runs(workload.Run{User: "eve"})
	verdicts{
		"an unknown tenant":             {"has no Tenant old", []step{old}},
		"a deleted tenant":              {"was deleted", []step{old, deleted, operator}},
		"its name without limits":       {"", []step{old, deleted, unenforced}},
		"its earlier job":               {"was deleted", []step{old, deleted, unenforced, held, release}},
		"its service":                   {"was deleted", []step{old, deleted, unenforced, replica(workload.Replica{}), keepsReplicas}},
		"a long lease":                  {"limits.lease", []step{longLease}},
		"a listed user and mount":       {"", []step{runs(workload.Run{User: "ann", Mounts: []string{"/data:/in"}})}},
		"another mount":                 {"run.mounts[0]", []step{runs(workload.Run{Mounts: []string{"/home:/in"}})}},
		"a mount without a Tenant":      {"", []step{tenant("default"), runs(workload.Run{Mounts: []string{"/home:/in"}})}},
		"another user":                  {"run.user", []step{asEve}},
		"replicas that keep that user":  {"", []step{asEve, keepsReplicas}},
		"a hold of that user's job":     {"", []step{asEve, held, hold}},
		"a release that starts nothing": {"", []step{asEve, active, release}},
	}.check(t)
}

func TestAJobMustBeAbleToRun(t *testing.T) {
	currency := func(name string) step { return func(s *scene) { s.change.Spec.Value.Currency = name } }
	annsSecret := func(s *scene) {
		secret := state.Secret{Name: "a", Person: "ann"}
		s.view.Secrets = map[string]state.Secret{secret.Key(): secret}
	}
	needsA, serves := runs(workload.Run{Secrets: []string{"a"}}), replica(workload.Replica{Serve: &workload.Serve{}})
	verdicts{
		"our currency":                    {"", []step{currency("USD")}},
		"another currency":                {"is in EUR", []step{currency("EUR")}},
		"an update of such a job":         {"", []step{currency("EUR"), needsA, gpus(3), queued}},
		"her secret":                      {"", []step{annsSecret, needsA}},
		"her secret for bob's job":        {"run.secrets[0]", []step{annsSecret, needsA, failed, requeue}},
		"a missing file":                  {"run.secretFiles[0]", []step{annsSecret, runs(workload.Run{Secrets: []string{"a"}, SecretFiles: []string{"b"}})}},
		"a service":                       {"", []step{serves}},
		"a sealed job":                    {"", []step{tenant("vault")}},
		"a sealed service":                {"is sealed", []step{tenant("vault"), serves}},
		"one that asks for strict":        {"is sealed", []step{tenant("vault"), runs(workload.Run{Isolation: workload.ProfileStrict}), serves}},
		"its kept replicas":               {"", []step{tenant("vault"), serves, keepsReplicas}},
		"too many GPUs":                   {"gang.gpus", []step{gpus(3)}},
		"a loan of nodes that join later": {"", []step{gpus(3), replica(workload.Replica{Lend: &workload.Lend{}})}},
		"a new size":                      {"no fit", []step{queued, gpus(2), noFit}},
		"a running job's new size is the state's matter": {"", []step{active, gpus(3)}},
	}.check(t)
}

func TestATenantsShareOfQueueAndLog(t *testing.T) {
	huge := runs(workload.Run{Script: strings.Repeat("x", 2<<20)})
	verdicts{
		"a full queue":     {"", []step{tasks(3)}},
		"one more":         {"limit of 3", []step{tasks(4)}},
		"replicas":         {"", []step{tasks(4), replica(workload.Replica{})}},
		"a large document": {"limit of 1024 KiB", []step{huge}},
		"a large update":   {"limit of 1024 KiB", []step{queued, huge}},
		"its release":      {"", []step{huge, held, release}},
		"an operator":      {"", []step{tasks(4), huge, operator}},
	}.check(t)
	expect.Equal(t, "the command's limits", admitted(t), Decision{MaxWaiting: 3, MaxDocuments: 1 << 20})
	expect.Equal(t, "those of a new bid", admitted(t, queued, bid(3), noBudget), Decision{MaxDocuments: 1 << 20, BudgetBasis: 77})
}

func TestARunningJobStaysWithinTheBudget(t *testing.T) {
	verdicts{
		"a higher bid":     {"no budget", []step{noBudget, active, bid(3)}},
		"the same cost":    {"", []step{noBudget, active, deadline}},
		"an operator":      {"", []step{noBudget, active, bid(3), operator}},
		"without limits":   {"", []step{noBudget, active, bid(3), unenforced}},
		"without a budget": {"", []step{noBudget, tenant("blue"), active, bid(3)}},
		"without a Tenant": {"", []step{noBudget, tenant("default"), active, bid(3)}},
	}.check(t)
}

func TestAFirmJobDoesNotGrowIntoAReservation(t *testing.T) {
	const refused = "could block GPUs that a reservation needs"
	booked := func(s *scene) {
		s.view.Jobs.Put(2, state.Job{ID: 2, Phase: workload.Waiting, Reserved: []workload.DeviceID{"n/0"}, Spec: workload.Spec{NotBefore: 3 * workload.HourMillis}})
	}
	elsewhere := func(s *scene) { s.view.Jobs.Ref(2).Spec.Gang.Site = "south" }
	begun := func(s *scene) { s.view.Jobs.Ref(2).Phase = workload.Active }
	unbooked := func(s *scene) { s.view.Jobs.Ref(2).Reserved = nil }
	firm, longer := protected(time.Minute), timeLimit(3*time.Hour)
	verdicts{
		"protected":              {refused, []step{booked, firm, active, longer}},
		"few preemptions":        {refused, []step{booked, fewPreemptions, active, longer}},
		"guaranteed and endless": {refused, []step{booked, tenant("blue"), active, timeLimit(0)}},
		"preemptible":            {"", []step{booked, active, longer}},
		"ends in time":           {"", []step{booked, firm, active, timeLimit(2 * time.Hour)}},
		"as long as before":      {"", []step{booked, firm, longer, active}},
		"endless before":         {"", []step{booked, firm, timeLimit(0), active, longer}},
		"other GPUs":             {"", []step{booked, elsewhere, firm, active, longer}},
		"the reservation runs":   {"", []step{booked, begun, firm, active, longer}},
		"no reservation":         {"", []step{booked, unbooked, firm, active, longer}},
		"an operator":            {"", []step{booked, firm, active, longer, operator}},
		"without limits":         {"", []step{booked, firm, active, longer, unenforced}},
	}.check(t)
}
