package slurmcmd

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/sluice-project/sluice/cmd/sluice/command"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/cuda"
)

// StandIns maps commands that batch scripts often call, and that a node may lack, to simple substitutes. They come
// last on a job's PATH, so that the node's real commands take precedence.
var StandIns = map[string]func(context.Context, *command.App, []string) error{
	"module": moduleStandIn, "ml": moduleStandIn, cuda.Tool: nvidiaSMIStandIn,
}

// moduleStandIn stands in for environment modules where none are installed. Whatever a script loads must
// already be on PATH.
func moduleStandIn(_ context.Context, a *command.App, args []string) error {
	fmt.Fprintf(a.Err, "module: not installed on this node: %q changes nothing\n", strings.Join(args, " "))
	return nil
}

// nvidiaSMIStandIn lists a job's GPUs where the driver's tool is missing, as on simulated nodes. Unknown
// values are shown as [N/A], as that tool does.
func nvidiaSMIStandIn(_ context.Context, a *command.App, args []string) error {
	ids := strings.FieldsFunc(cmp.Or(a.Env(cuda.VarUUIDs), a.Env(cuda.VarVisible)), func(r rune) bool { return r == ',' })
	name := func(id string) string {
		if strings.HasPrefix(id, "sim-") {
			return "simulated GPU"
		}
		return "[N/A]"
	}
	var query []string
	header := true
	for _, arg := range args {
		option, value, _ := strings.Cut(arg, "=")
		switch option {
		case "-L", "--list-gpus":
			for i, id := range ids {
				fmt.Fprintf(a.Out, "GPU %d: %s (UUID: %s)\n", i, name(id), id)
			}
			return nil
		case "--query-gpu":
			query = strings.Split(value, ",")
		case "--format":
			header = !strings.Contains(value, "noheader")
		}
	}
	if query == nil {
		if len(args) > 0 {
			return workload.Errorf(workload.Invalid, "nvidia-smi %s: not installed on this node; Sluice's stand-in supports only -L and --query-gpu", strings.Join(args, " "))
		}
		query = []string{"index", "name", "uuid"}
	}
	if header {
		fmt.Fprintln(a.Out, strings.Join(query, ", "))
	}
	for i, id := range ids {
		known := map[string]string{"index": fmt.Sprint(i), "count": fmt.Sprint(len(ids)), "name": name(id), "gpu_name": name(id), "uuid": id, "gpu_uuid": id}
		var fields []string
		for _, q := range query {
			fields = append(fields, cmp.Or(known[strings.TrimSpace(q)], "[N/A]"))
		}
		fmt.Fprintln(a.Out, strings.Join(fields, ", "))
	}
	return nil
}
