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

// Outline writes the public part of a job: the resources that it requests and what Slurm's tools list,
// but not its command. The result is a complete Job document, so clients can parse it like any other.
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

// Outlined returns the spec that parsing Outline's document gives.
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

// quoted quotes any text so that YAML reads it back unchanged.
func quoted(text string) string {
	data, _ := json.Marshal(text) // Encoding a string cannot fail.
	return string(data)
}
