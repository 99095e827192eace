package slurm

import (
	"path"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/workload"
)

// This file handles the options that Slurm lacks. They ask for what otherwise needs a job document.

// secrets applies --secret and --secret-file. The values of the secrets reach only the job's nodes.
func (c *compiler) secrets(j *Job) error {
	run := &j.Spec.Run
	for _, list := range []struct {
		option string
		to     *[]string
	}{{"secret", &run.Secrets}, {"secret-file", &run.SecretFiles}} {
		o, given := c.set[list.option]
		if !given {
			continue
		}
		for name := range strings.SplitSeq(o.value, ",") {
			if _, err := workload.ParseSecretUse(name); (list.option == "secret" && err != nil) || (list.option != "secret" && !workload.ValidName(name)) {
				// Do not quote the text: it may be a secret's value, given in place of its name.
				return o.bad("names no secret: write NAME, or VARIABLE=NAME for --secret").Hint("sluice secret list shows the names")
			}
			if !slices.Contains(*list.to, name) {
				*list.to = append(*list.to, name)
			}
		}
	}
	return nil
}

// fromSecret reports whether a secret gives the job a variable.
func fromSecret(run workload.Run, variable string) bool {
	return slices.ContainsFunc(run.Secrets, func(text string) bool {
		u, err := workload.ParseSecretUse(text)
		return err == nil && u.Variable == variable
	})
}

// idle applies --idle and --on-idle: how long the job's GPUs may do nothing, and what happens then.
func (c *compiler) idle(j *Job) error {
	limits := &j.Spec.Limits
	if o, ok := c.set["idle"]; ok {
		d, err := parseTime(o.value)
		if err != nil {
			return o.bad("%v", err)
		}
		limits.Idle = d
	}
	o, ok := c.set["on-idle"]
	switch {
	case ok && o.value != workload.IdleEnd && o.value != workload.IdleHold:
		return o.bad("%q is not end or hold", o.value)
	case ok && limits.Idle == 0:
		return o.bad("needs --idle, such as --idle=30")
	}
	limits.OnIdle = o.value
	return nil
}

// checkpointDir applies --checkpoint-dir, which older versions of Slurm had. A relative path starts at the
// job's working directory.
func (c *compiler) checkpointDir(j *Job) error {
	o, ok := c.set["checkpoint-dir"]
	if !ok {
		return nil
	}
	if o.value == "" {
		return o.bad("names no directory")
	}
	dir := strings.ReplaceAll(o.value, "%j", "{job}")
	if !path.IsAbs(dir) {
		dir = path.Join(j.Spec.Run.Workdir, dir)
	}
	j.Spec.Checkpoint.Dir = dir
	return nil
}
