package agentcmd

import (
	"cmp"
	"log/slog"

	"github.com/spf13/pflag"

	"github.com/sluice-project/sluice/agent"
	"github.com/sluice-project/sluice/agent/fill"
	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/workload"
)

// fillFlags name the scheduler that owns the node.
type fillFlags struct {
	owner, node string
	kubernetes  kubernetesFlags
}

func (o *fillFlags) add(f *pflag.FlagSet) {
	f.StringVar(&o.owner, "fill", "", "scheduler that owns this node, kubernetes or slurm; Sluice only mines on the GPUs that it has not allocated")
	f.StringVar(&o.node, "fill-node", "", "name of this node in that scheduler, if it differs from --node")
	o.kubernetes.add(f)
}

// apply checks the flags, and gives the agent its source of the allocation.
func (o *fillFlags) apply(conf *agent.Config) (err error) {
	switch {
	case o.owner == "" && o.node != "":
		return cli.Usagef("--fill-node needs --fill kubernetes or --fill slurm")
	case o.owner == "":
		return nil
	case conf.Guest.Kind != "":
		return cli.Usagef("--fill and --guest exclude each other: a node is either filled or lent")
	case len(conf.Shares) > 0:
		return cli.Usagef("--fill and --gpu-shares exclude each other: slices serve Sluice's jobs, which run on no filled node")
	}
	conf.Fill.Owner = workload.Guest(o.owner)
	conf.Fill.Source, err = o.source(cmp.Or(o.node, string(conf.Node)), conf.Log)
	return err
}

func (o *fillFlags) source(node string, log *slog.Logger) (fill.Source, error) {
	switch workload.Guest(o.owner) {
	case workload.GuestKubernetes:
		return o.kubernetes.source(node, log)
	}
	return nil, cli.Usagef("--fill %q is not one of kubernetes, slurm", o.owner)
}
