package slurmtools

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"syscall"

	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/proto/client"
	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/slurm"
)

// slurmVersion names the Slurm whose answers these are: clients choose options by it, and
// read it word by word. Which Sluice it is, sluice --version says.
const slurmVersion = "slurm " + slurmRelease

const slurmRelease = "25.05.0"

// slurmTools are Slurm's commands as this package answers to them. Others are the whole
// program's.
func slurmTools() map[string]func(*app, context.Context, []string) error {
	return map[string]func(*app, context.Context, []string) error{
		"sbatch": (*app).sbatch, "squeue": (*app).squeue, "scancel": (*app).scancel,
		"sinfo": (*app).sinfo, "sacct": (*app).sacct, "scontrol": (*app).scontrol, "sacctmgr": (*app).sacctmgr,
		"sstat": (*app).sstat, "seff": (*app).seff, "sprio": (*app).sprio,
	}
}

// slurmOptions are those of the tools that list and steer jobs. What sbatch and srun take
// is in workload/slurm.
func slurmOptions() map[string][]slurmOption {
	return map[string][]slurmOption{
		"squeue": squeueOptions, "scancel": scancelOptions, "sinfo": sinfoOptions, "sacct": sacctOptions, "scontrol": scontrolOptions, "sacctmgr": sacctmgrOptions,
		"sstat": sstatOptions, "seff": seffOptions, "sprio": sprioOptions,
	}
}

// slurm runs one tool. Slurm's tools end with 1 on every error of their own.
func (a *app) slurm(ctx context.Context, name string, args []string) error {
	a.typed = append([]string{name}, args...)
	if slices.Equal(args, []string{"--version"}) || slices.Equal(args, []string{"-V"}) {
		fmt.Fprintln(a.out, slurmVersion)
		return nil
	}
	if known := slurmOptions()[name]; known == nil && len(args) == 1 {
		switch args[0] {
		case "--help", "-h":
			_, err := fmt.Fprint(a.out, slurm.Help(name))
			return err
		case "--usage":
			_, err := fmt.Fprint(a.out, slurm.Usage(name))
			return err
		}
	}
	run := a.world.Other
	if run == nil {
		run = func(ctx context.Context, args []string) error { return slurmTools()[name](a, ctx, args) }
	}
	err := run(ctx, args)
	if err == nil {
		return nil
	}
	if errors.Is(err, context.Canceled) && ctx.Err() != nil {
		return &cli.Exit{Code: cli.ExitInterrupted} // who pressed Ctrl-C knows
	}
	code := cli.ExitFailed
	if coded, ok := err.(*cli.Exit); ok {
		code, err = coded.Code, coded.Err
		if err == nil {
			return &cli.Exit{Code: code}
		}
	}
	a.reportSlurm(name, err)
	return &cli.Exit{Code: code}
}

// slurmInput describes the submission of a script from here.
func (a *app) slurmInput(file string, script []byte, options, args []string) (slurm.Input, error) {
	dir, err := os.Getwd()
	if err != nil {
		return slurm.Input{}, err
	}
	in := slurm.Input{File: file, Command: file, Script: script, Options: options, Args: args, Env: os.Environ(), Dir: dir, Now: a.now()}
	in.Host, _ = os.Hostname()
	in.User, in.Umask = callerName(), Umask()
	return in, nil
}

// Umask is that of this process, octal.
func Umask() string {
	mask := syscall.Umask(0) // there is no way to read it alone
	syscall.Umask(mask)
	return fmt.Sprintf("%04o", mask)
}

// warnSlurm tells what the options change less than under Slurm.
func (a *app) warnSlurm(j slurm.Job) {
	for _, w := range j.Warnings {
		fmt.Fprintf(a.err, "warning: %s\n", clean(w.String()))
	}
}

// fitSlurm puts what the cluster has in the place of what the script could only
// name: models for the type of GPU, jobs for an array, and a tenant for the
// account.
func (a *app) fitSlurm(ctx context.Context, c *client.Client, j *slurm.Job) error {
	if len(j.Parts) > 0 {
		if err := a.fitParts(ctx, c, j); err != nil {
			return err
		}
	} else if err := a.fitMachines(ctx, c, j); err != nil {
		return err
	} else if err := a.fitGPUs(ctx, c, j); err != nil {
		return err
	}
	if len(j.Spec.After) > 0 || j.Singleton {
		jobs, err := a.jobsBefore(ctx, j.Spec.After, j.Singleton, j.Spec.Run.Env["SLURM_JOB_USER"])
		if err != nil {
			return err
		}
		j.Spec.After = waitsFor(*j, jobs)
	}
	named := j.Spec.Tenant != ""
	if named {
		if found, err := a.actAs(ctx, c, j); err != nil || found {
			return err
		}
	}
	pays := "the default tenant"
	j.Spec.Tenant = ""
	if own := defaultAccount(callerOf(ctx, c)); own != "default" && own != "" {
		pays, j.Spec.Tenant = "tenant "+own, workload.TenantName(own)
		j.Spec.Run.Env["SLURM_JOB_ACCOUNT"] = cmpOr(j.Spec.Run.Env["SLURM_JOB_ACCOUNT"], own)
	}
	if named && string(j.Spec.Tenant) != j.Account {
		j.Warnings = append(j.Warnings, slurm.Warning{At: "account", Option: "--account", Text: fmt.Sprintf("%q is no tenant here; %s pays", j.Account, pays)})
	}
	_, err := a.actAs(ctx, c, j)
	return err
}

// callerOf is who the servers take the caller for; nil where they do not say. The next call then
// tells what is wrong.
func callerOf(ctx context.Context, c *client.Client) *sluicev1.Caller {
	me, err := c.GetCaller(ctx, &sluicev1.GetCallerRequest{})
	if err != nil {
		return nil
	}
	return me
}

// defaultAccount is the tenant of a person's jobs that name none; "" where they have to choose.
func defaultAccount(me *sluicev1.Caller) string {
	switch own := me.GetTenants(); {
	case len(own) == 0, slices.Contains(own, "default"):
		return "default"
	case len(own) == 1:
		return own[0]
	}
	return ""
}

// fitGPUs settles which models the script means, and, where it does not say,
// over how many nodes its GPUs spread or how many a whole node has.
func (a *app) fitGPUs(ctx context.Context, c *client.Client, j *slurm.Job) error {
	if j.GPUType == "" && j.Constraint == "" && j.Spec.Gang.Part == (workload.PartWish{}) && !j.Whole && (!j.Spreads || j.Spec.Gang.GPUs == 1) {
		return nil
	}
	resp, err := c.ListGpus(ctx, &sluicev1.ListGpusRequest{})
	if err != nil {
		return err
	}
	fitShards(j, resp.GetGpus())
	f := fleetGPUs{}
	real := false
	for _, g := range resp.GetGpus() {
		if g.GetKind() == "gpu" {
			f.add(typeOf(j, g.GetModel()), g.GetNode())
			real = real || !g.GetSim()
		}
	}
	fit := f.named(j.GPUType)
	switch {
	case j.GPUType == "":
		// Features of nodes are a site's own words; those that are GPUs are known.
		for _, word := range strings.FieldsFunc(j.Constraint, func(r rune) bool { return strings.ContainsRune("|&,[]()*", r) }) {
			fit = append(fit, f.named(word)...)
		}
	case len(fit) == 0 && !real && len(f) > 0:
		j.Warnings = append(j.Warnings, slurm.Warning{At: "fleet", Option: "--gres", Text: fmt.Sprintf("%q is no GPU here; the fleet is simulated, and any of it plays the part", j.GPUType)})
	case len(fit) == 0:
		return workload.Errorf(workload.Invalid, "GPUs of type %q: the fleet has none, only %s", j.GPUType, dash(strings.Join(slices.Sorted(maps.Keys(f)), ", "))).
			Hint("leave the type out to take any: --gres=gpu:N")
	}
	slices.Sort(fit)
	fit = slices.Compact(fit)
	maps.DeleteFunc(f, func(model string, _ map[string]int) bool {
		_, part := workload.PartOf(workload.ModelName(model))
		return (len(fit) > 0 || part) && !slices.Contains(fit, model)
	})
	if option := f.shape(*j); option != "" {
		shaped, err := j.With(option)
		if err != nil {
			return err
		}
		if j.Whole || shaped.Spec.Gang.PerNode < j.Spec.Gang.PerNode { // else it asks for so many on each
			shaped.Warnings = append(shaped.Warnings, slurm.Warning{At: "fleet", Option: option, Text: "is what its nodes have room for"})
			*j = shaped
		}
	}
	j.Spec.Gang.Models = nil
	for _, m := range fit {
		j.Spec.Gang.Models = append(j.Spec.Gang.Models, workload.ModelName(m))
	}
	return nil
}

// fleetGPUs counts GPUs by model and node.
type fleetGPUs map[string]map[string]int

func (f fleetGPUs) add(model, node string) {
	if f[model] == nil {
		f[model] = map[string]int{}
	}
	f[model][node]++
}

// named lists the models that a type of Slurm stands for: a part of the name, or the whole
// as the driver says it, nvidia_geforce_rtx_3080, of which an agent keeps RTX 3080.
func (f fleetGPUs) named(kind string) []string {
	want := squeezed(kind)
	for _, maker := range []string{"nvidia", "geforce", "amd", "radeon"} {
		if rest := strings.TrimPrefix(want, maker); rest != "" {
			want = rest
		}
	}
	var fit, whole []string
	for model := range f {
		if p, is := workload.PartOf(workload.ModelName(model)); is {
			if namesPart(want, p) {
				fit = append(fit, model)
			}
			continue
		}
		if want != "" && strings.Contains(squeezed(model), want) {
			fit = append(fit, model)
		}
		if squeezed(model) == want {
			whole = append(whole, model)
		}
	}
	if want != squeezed(kind) && whole != nil {
		return whole // the driver's name means one model, not its larger sisters
	}
	return fit
}

// widest is the most GPUs of one model that so many nodes have each.
func (f fleetGPUs) widest(nodes int) int {
	most := 0
	for _, counts := range f {
		if sizes := slices.Sorted(maps.Values(counts)); len(sizes) >= nodes {
			most = max(most, sizes[len(sizes)-nodes])
		}
	}
	return most
}

// shape is the option that gives a job which did not say it a shape the fleet
// has; empty where there is nothing to say.
func (f fleetGPUs) shape(j slurm.Job) string {
	g := j.Spec.Gang
	switch {
	case j.Whole:
		if n := f.widest(g.GPUs / g.PerNode); n > 0 {
			return fmt.Sprintf("--gpus-per-node=%d", n)
		}
	case j.Spreads && g.GPUs > f.widest(1):
		for n := 2; n <= g.GPUs; n++ {
			if (g.GPUs+n-1)/n <= f.widest(n) {
				return fmt.Sprintf("--nodes=%d", n)
			}
		}
	}
	return ""
}

// actAs has a script run as the person who hands it in, as under Slurm, where
// the tenant's policy lists that name; elsewhere it runs under the tenant's own
// account. It reports whether there is such a tenant.
func (a *app) actAs(ctx context.Context, c *client.Client, j *slurm.Job) (found bool, err error) {
	tenant := j.Spec.Default().Tenant
	resp, err := c.ListPolicies(ctx, &sluicev1.ListPoliciesRequest{Kind: string(config.KindTenant), Name: string(tenant)})
	if err != nil && workload.KindOf(err) != workload.NotFound && workload.KindOf(err) != workload.Denied {
		return false, err
	}
	me := j.Spec.Run.Env["SLURM_JOB_USER"]
	for _, p := range resp.GetPolicies() {
		if !strings.Contains(p.GetYaml(), me) && !strings.Contains(p.GetYaml(), `\`) {
			continue // reading it takes longer than all else, and it does not name the caller
		}
		docs, err := config.Parse("tenant", []byte(p.GetYaml()))
		if err != nil {
			continue // the server has told who wrote it
		}
		for _, d := range docs {
			if u, ok := d.Tenant.User(me); ok {
				j.Spec.Run.User = u.Name
			}
		}
	}
	return len(resp.GetPolicies()) > 0, nil
}

// squeezed keeps letters and digits, so that rtx3080 finds RTX 3080.
func squeezed(s string) string {
	return strings.Map(func(r rune) rune {
		if (r >= 'a' && r <= 'z') || (r >= '0' && r <= '9') {
			return r
		}
		return -1
	}, strings.ToLower(s))
}
