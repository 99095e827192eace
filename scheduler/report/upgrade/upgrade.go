// Package upgrade finds what depends on the behaviours of earlier releases, so that an admin knows what
// retiring one would affect. It is pure. Package legacy lists the behaviours.
package upgrade

import (
	"iter"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/decision/nodeplan"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/legacy"
	"github.com/sluice-project/sluice/workload/pattern"
)

var (
	torchrun     = pattern.New(`\btorchrun\b|torch\.distributed\.run`)
	processCount = pattern.New(`--nproc[-_]per[-_]node`)
)

// JobUses reports whether a job may run differently once a behaviour is retired. It reads the document
// alone, so it cannot see into the programs that the job calls.
func JobUses(spec workload.Spec, b legacy.Behaviour) bool {
	if spec.Replica != nil {
		return false
	}
	switch b {
	case legacy.FromCheckpoint:
		return spec.Checkpoint.From != ""
	case legacy.SeparateFolders:
		return spec.Gang.Files == "" && spec.Run.Code != "" && spec.Gang.GPUs > max(spec.Gang.PerNode, 1)
	case legacy.ReadOnlyInputs:
		return spec.Run.HasInputs() && spec.Run.HasPlainInputs()
	case legacy.SharedCache:
		return namesCache(spec.Run.Setup) || slices.ContainsFunc(spec.Run.Command, namesCache)
	case legacy.PipInHome:
		return runsPipInImage(spec.Run)
	}
	if spec.Run.Code != "" {
		return b == legacy.FreshFolders && spec.Run.Setup == "" && spec.Checkpoint.From == ""
	}
	switch b {
	case legacy.RootCheckpointDirs:
		return path.IsAbs(spec.Checkpoint.Dir)
	case legacy.CancelSignal:
		return spec.Run.Script == "" && spec.Default().Checkpoint.Signal != workload.DefaultSignal
	case legacy.EagerDeadlines:
		return spec.Value.Deadline != 0 && spec.Limits.Time != 0 && spec.Value.Priority != workload.High
	case legacy.SharedSteps:
		return hasBackgroundStep(spec.Run.Script)
	case legacy.PlainTorchrun:
		text := spec.Run.Script + " " + strings.Join(spec.Run.Command, " ")
		return strings.Contains(text, "torch") && torchrun.MatchString(text) && !processCount.MatchString(text)
	}
	return false
}

func namesCache(text string) bool {
	return strings.Contains(text, "XDG_CACHE_HOME") || strings.Contains(text, "/.cache")
}

// runsPipInImage leaves out the set-up, which runs again at every start.
func runsPipInImage(run workload.Run) bool {
	text := run.Script + " " + strings.Join(run.Command, " ")
	inImage := run.Image != "" || strings.Contains(run.Script, "--container-image")
	return inImage && strings.Contains(text, "pip install") && !strings.Contains(text, "--user")
}

// hasBackgroundStep reports whether a script starts a step beside others, without --overlap.
func hasBackgroundStep(script string) bool {
	for line := range strings.Lines(script) {
		line = strings.TrimSpace(line)
		background := strings.HasSuffix(line, "&") && !strings.HasSuffix(line, "&&") && !strings.HasPrefix(line, "#")
		if background && strings.Contains(line, "srun ") && !strings.Contains(line, "--overlap") {
			return true
		}
	}
	return false
}

// These limit the names in an answer, and the newest jobs that are searched for them.
const (
	maxUsers = 20
	maxJobs  = 2000
)

// Users names the first few things in a cluster that depend on a behaviour. It cannot see callers.
func Users(v *state.View, b legacy.Behaviour, now workload.Instant) (names []string) {
	var all iter.Seq[string]
	switch b {
	case legacy.OperatorFinance:
		all = documents(v, config.KindRoleBinding, func(d config.Document) bool { return givesFinance(v, d.RoleBinding) })
	case legacy.NoDefaultRamp:
		all = documents(v, config.KindSite, func(d config.Document) bool { return nodeplan.StartsAtOnce(v, workload.SiteName(d.Name)) })
	case legacy.NoPriceHold:
		all = documents(v, config.KindCoin, func(d config.Document) bool {
			_, _, fresh := market.Yield(v.Policy, workload.CoinName(d.Name), v.Quotes, now)
			return !fresh && v.Policy.Cluster().PriceHold == nil
		})
	case legacy.ScaledPrices, legacy.OpenHostedGPUs, legacy.InternalHosting:
		all = documents(v, config.KindTenant, func(d config.Document) bool { return TenantUses(v, d.Tenant, b) })
	case legacy.RequiredBids:
		rules := v.Rules()
		all = documents(v, config.KindTenant, func(d config.Document) bool {
			cure, _ := rules.WhyBidNeeded(workload.TenantName(d.Name))
			return workload.FigKeptBehaviour.Is(cure) && hasQueuedWithoutBid(v, workload.TenantName(d.Name))
		})
	case legacy.FreeStarts:
		rules := v.Rules()
		all = documents(v, config.KindTenant, func(d config.Document) bool {
			_, needsBid := rules.WhyBidNeeded(workload.TenantName(d.Name))
			return needsBid && hasQueuedWithoutBid(v, workload.TenantName(d.Name))
		})
	case legacy.UnreservedRequests:
		all = requesters(v)
	case legacy.HostedTuning:
		all = tunedCustomers(v)
	case legacy.NoTrials:
		all = modelsWithoutProfile(v)
	case legacy.PatientReplicas:
		all = scalingServices(v)
	default:
		all = jobs(v, b)
	}
	for name := range all {
		if !slices.Contains(names, name) {
			names = append(names, name)
		}
		if len(names) == maxUsers {
			break
		}
	}
	return names
}

func hasQueuedWithoutBid(v *state.View, tenant workload.TenantName) bool {
	for _, j := range v.Jobs.Refs() { // Any one decides, so the order does not matter.
		if j.Phase == workload.Queued && j.Spec.Tenant == tenant && j.Spec.Value.Bid == 0 {
			return true
		}
	}
	return false
}

// TenantUses reports whether a tenant may be billed differently once a behaviour is retired. t may be nil.
func TenantUses(v *state.View, t *config.Tenant, b legacy.Behaviour) bool {
	switch {
	case t == nil:
		return false
	case b == legacy.InternalHosting:
		return t.BillingIsAmbiguous()
	case b == legacy.ScaledPrices:
		return (t.TransferPrice != nil || t.Billing == "customer") && v.Rules().PricesOf(t, "").GPU == nil
	case b != legacy.OpenHostedGPUs || t.Internal() || len(t.Prices) > 0 || len(t.Machines) == 0:
		return false
	}
	for _, d := range v.Devices.Refs() { // Any one decides, so the order does not matter.
		if d.Kind == workload.GPU && t.Owns(d.Site, d.Node, workload.Seat{Hall: d.Hall, Rack: d.Rack}) {
			return true
		}
	}
	return false
}

func documents(v *state.View, kind config.Kind, uses func(config.Document) bool) iter.Seq[string] {
	return func(yield func(string) bool) {
		for d := range v.Policy.OfKind(kind) {
			if uses(d) && !yield(d.Key().String()) {
				return
			}
		}
	}
}

// givesFinance reports whether a binding is all that lets one of its subjects close months.
func givesFinance(v *state.View, b *config.RoleBinding) bool {
	if b.Role != string(identity.Operator) || b.Site() != "" || b.Tenant() != "" {
		return false
	}
	return slices.ContainsFunc(b.Subjects, func(subject string) bool {
		c := identity.Caller{Name: subject, TokenID: subject, Login: true}
		if group, is := strings.CutPrefix(subject, workload.GroupPrefix); is {
			c.Groups = []string{group}
		}
		return !identity.RightsOf(c, v.Rules()).Has(identity.Finance)
	})
}

// scalingServices names the services that can grow above their minimum.
func scalingServices(v *state.View) iter.Seq[string] {
	return func(yield func(string) bool) {
		for _, id := range v.ServiceIDs() {
			spec := v.Services[id].Spec
			if spec.Serve != nil && spec.Replicas.Max > spec.Replicas.Min && !yield("service "+string(id)) {
				return
			}
		}
	}
}

// tunedCustomers names the customers' models whose machines would get other settings without their model's tuning.
func tunedCustomers(v *state.View) iter.Seq[string] {
	return func(yield func(string) bool) {
		rater := v.Rater(v.Policy)
		for _, id := range v.DeviceIDs() {
			d := v.Devices.Ref(id)
			if d.Hosting == nil {
				continue
			}
			tuned := rater.Rate(d)
			untuned := tuned
			untuned.Profile = tuned.Profile.WithoutModelTuning()
			if untuned.Profile == tuned.Profile || maps.Equal(nodeplan.HostedTuning(tuned), nodeplan.HostedTuning(untuned)) {
				continue
			}
			if !yield("model " + string(d.Model) + " of tenant " + string(d.Owner())) {
				return
			}
		}
	}
}

func modelsWithoutProfile(v *state.View) iter.Seq[string] {
	return func(yield func(string) bool) {
		for _, id := range v.DeviceIDs() {
			d := v.Devices.Ref(id)
			if d.Kind == workload.GPU && !d.Sim && v.Policy.Profile(d.Model) == nil && !yield("model "+string(d.Model)) {
				return
			}
		}
	}
}

// jobs yields the newest jobs first. Those that have ended count too, as their files will be submitted again.
func jobs(v *state.View, b legacy.Behaviour) iter.Seq[string] {
	return func(yield func(string) bool) {
		ids := v.JobIDs()
		for _, id := range slices.Backward(ids[max(len(ids)-maxJobs, 0):]) {
			j := v.Jobs.Ref(id)
			uses := JobUses(j.Spec, b) || (b == legacy.AllAttempts && repeatedOutOfMemory(j))
			uses = uses || (b == legacy.LastingCheckpoints && j.Phase.Final() && len(j.CheckpointNodes) > 0)
			if uses && !yield("job "+id.String()) {
				return
			}
		}
	}
}

func repeatedOutOfMemory(j *state.Job) bool {
	return len(j.Attempts) > 1 && j.Attempts[0].Reason.Code == workload.CodeOOM
}
