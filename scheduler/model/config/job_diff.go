package config

import (
	"reflect"

	"github.com/sluice-project/sluice/workload"
)

// DiffJob lists the values in which two jobs differ, as their documents write them.
func DiffJob(before, after workload.Spec) []FieldChange {
	return diffFields(jobLeaves(before), jobLeaves(after))
}

func jobLeaves(s workload.Spec) []leaf {
	var out []leaf
	flattenFields(&out, "", reflect.ValueOf(jobDocOf(s)))
	return out
}
