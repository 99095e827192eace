package slurmtools

import (
	"errors"
	"strings"

	"github.com/sluice-project/sluice/workload"
)

// rejections are Slurm's words for what is wrong with a job, by the part of its document.
var rejections = map[string]string{
	"gang": "Requested node configuration is not available", "after": "Job dependency problem",
	"limits": "Requested time limit is invalid (missing or exceeds some limit)", "tenant": "Invalid account or account/partition combination specified",
}

// rejected says why the servers do not take a job. Where its document is wrong, which nobody
// has written, says less than Slurm's words for it, in front of which head stands.
func rejected(head, name string, err error) error {
	e, ok := errors.AsType[*workload.Error](err)
	if !ok || (e.Kind != workload.Invalid && e.Kind != workload.NotFound) {
		return err
	}
	first, _, _ := strings.Cut(e.Text, "\n") // behind it the document is quoted
	place, ok := strings.CutPrefix(first, name+":")
	if !ok {
		return err
	}
	line, place, _ := strings.Cut(place, ":")
	column, what, found := strings.Cut(place, ": ")
	if !found || strings.Trim(line+column, "0123456789") != "" {
		return err
	}
	path, text, found := strings.Cut(what, ": ")
	words := rejections[path[:len(path)-len(strings.TrimLeft(path, "abcdefghijklmnopqrstuvwxyz"))]]
	if !found || words == "" {
		return err
	}
	told := *e
	told.Text = head + ": " + words + ": " + text
	return &told
}
