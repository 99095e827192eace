package config

import (
	"encoding/json"
	"strconv"
	"strings"
	"time"

	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/slurm"
)

// Withheld stands for the command of a job that the reader may not read.
const Withheld = "withheld"

// Outline writes what everybody may know of a job as a Job document: what it asks for
// and how Slurm's tools list it, not what it runs. It is a whole document, so that
// programs which read those of their own jobs read this one too.
func Outline(s workload.Spec) string {
	var b strings.Builder
	b.WriteString("# Only its submitter, the leads of its tenant and operators may see its command.\nkind: Job\nname: ")
	b.WriteString(s.Name)
	if s.Tenant != "" {
		b.WriteString("\ntenant: " + string(s.Tenant))
	}
	b.WriteString("\ngang: {gpus: " + strconv.Itoa(s.Gang.GPUs))
	if s.Gang.PerNode > 0 {
		b.WriteString(", perNode: " + strconv.Itoa(s.Gang.PerNode))
	}
	b.WriteString("}\nrun:\n  command: [" + Withheld + "]\n")
	first := true
	for _, name := range slurm.Listed {
		if v := s.Run.Env[name]; v != "" {
			if first {
				b.WriteString("  env:\n")
				first = false
			}
			b.WriteString("    " + name + ": " + quoted(v) + "\n")
		}
	}
	if s.Limits.Time > 0 {
		b.WriteString("limits: {time: " + strconv.FormatInt(s.Limits.Time.Milliseconds(), 10) + "ms}\n")
	}
	return b.String()
}

// Outlined is the spec that the document of Outline reads as.
func Outlined(s workload.Spec) workload.Spec {
	out := workload.Spec{Name: s.Name, Tenant: s.Tenant, Gang: workload.Gang{GPUs: s.Gang.GPUs, PerNode: s.Gang.PerNode},
		Run: workload.Run{Command: []string{Withheld}}, Limits: workload.Limits{Time: max(s.Limits.Time, 0).Truncate(time.Millisecond)}}
	for _, name := range slurm.Listed {
		if v := s.Run.Env[name]; v != "" {
			if out.Run.Env == nil {
				out.Run.Env = map[string]string{}
			}
			out.Run.Env[name] = v
		}
	}
	return out
}

// quoted writes text so that YAML reads it as that, whatever is in it.
func quoted(text string) string {
	data, _ := json.Marshal(text) // a string cannot fail
	return string(data)
}
