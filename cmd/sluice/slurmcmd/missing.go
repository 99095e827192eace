package slurmcmd

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/sluice-project/sluice/cmd/sluice/command"
	"github.com/sluice-project/sluice/workload"
)

// SlurmMissing are commands that most scripts call and a node may lack. They come
// last on a job's PATH, so that a node's own go first.
var SlurmMissing = map[string]func(context.Context, *command.App, []string) error{
	"module": module, "ml": module, "nvidia-smi": nvidiaSMI,
}

// module answers where no environment modules are installed: what a script loads
// has to be on PATH already.
func module(_ context.Context, a *command.App, args []string) error {
	fmt.Fprintf(a.Err, "module: not installed on this node: %q changes nothing\n", strings.Join(args, " "))
	return nil
}

// nvidiaSMI lists the GPUs of a job where no driver's tool does, as on simulated
// ones. What is not known of them is [N/A], as there.
func nvidiaSMI(_ context.Context, a *command.App, args []string) error {
	ids := strings.FieldsFunc(cmp.Or(a.Env("NVIDIA_VISIBLE_DEVICES"), a.Env("CUDA_VISIBLE_DEVICES")), func(r rune) bool { return r == ',' })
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
			return workload.Errorf(workload.Invalid, "nvidia-smi %s: this node has none, and a stand-in that knows -L and --query-gpu", strings.Join(args, " "))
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
