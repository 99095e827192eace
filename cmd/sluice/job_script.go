package main

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/sluice-project/sluice/cmd/sluice/slurmtools"
	"github.com/sluice-project/sluice/workload/slurm"
)

// submitScript is sluice job submit with a batch script.
func (a *app) submitScript(ctx context.Context, file string, script []byte, args []string, o submitOptions) error {
	in, err := a.slurmInput(file, script, nil, args)
	if err != nil {
		return err
	}
	in.Command = slurmtools.Path(a.world(), file)
	j, err := slurm.Compile(in)
	if err != nil {
		return err
	}
	if o.dryRun {
		if a.forPeople() {
			slurmtools.Warn(a.world(), j)
		}
		raw, err := json.Marshal(j)
		if err != nil {
			return err
		}
		return a.showJSON(raw)
	}
	ids, err := a.submitSlurm(ctx, j)
	if err != nil {
		return err
	}
	for _, id := range ids {
		if a.forPeople() {
			fmt.Fprintln(a.out, id)
		} else if err := a.showJSON(fmt.Appendf(nil, `{"id":%q}`, id)); err != nil {
			return err
		}
	}
	if len(ids) == 1 && (o.waitPlaced || a.forPeople() && a.outTTY && a.errTTY && !o.detach) {
		c, err := a.connect()
		if err != nil {
			return err
		}
		return a.followPlacement(ctx, c, ids[0], o.waitPlaced)
	}
	return nil
}
