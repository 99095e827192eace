package slurm

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// Bind says which GPUs of its node a task of a step sees: --gpu-bind.
type Bind struct {
	Kind  string   `json:"kind,omitempty"`  // Empty means binding by --gpus-per-task.
	Tasks int      `json:"tasks,omitempty"` // Tasks is the tasks per GPU, for BindSingle.
	GPUs  int      `json:"gpus,omitempty"`  // GPUs is the GPUs per task, for BindPerTask.
	Masks []uint64 `json:"masks,omitempty"` // Masks holds each task's GPUs, for BindMap.
}

// These are the values of Bind.Kind.
const (
	BindNone    = "none"
	BindSingle  = "single"
	BindPerTask = "per_task"
	BindMap     = "map"
)

// parseBind parses [verbose,]TYPE. The second result is a warning if the type has no effect.
func parseBind(v string) (Bind, string, error) {
	v = strings.TrimPrefix(v, "verbose,")
	kind, rest, _ := strings.Cut(v, ":")
	switch kind {
	case BindNone:
		return Bind{Kind: BindNone}, "", nil
	case "closest":
		return Bind{}, "tasks are bound to no processors, so no GPU is closest to one", nil
	case BindSingle, BindPerTask:
		n, err := parsePositive(rest)
		if err != nil {
			return Bind{}, "", err
		}
		if kind == BindSingle {
			return Bind{Kind: kind, Tasks: n}, "", nil
		}
		return Bind{Kind: kind, GPUs: n}, "", nil
	case BindMap, "mask", "map_gpu", "mask_gpu":
		masks, err := parseMasks(rest, strings.HasPrefix(kind, "mask"))
		return Bind{Kind: BindMap, Masks: masks}, "", err
	}
	return Bind{}, "", fmt.Errorf("%q is none of closest, map:LIST, mask:LIST, none, per_task:N and single:N", v)
}

// maxMasks limits the length of a list after its repetitions are expanded.
const maxMasks = 4096

// parseMasks reads GPU numbers, or hexadecimal masks of them, with repetitions as in
// 0*4,1*4.
func parseMasks(list string, hex bool) ([]uint64, error) {
	var masks []uint64
	for item := range strings.SplitSeq(list, ",") {
		text, times, repeated := strings.Cut(item, "*")
		n := 1
		var err error
		if repeated {
			if n, err = parsePositive(times); err != nil {
				return nil, err
			}
		}
		var mask uint64
		if hex {
			mask, err = strconv.ParseUint(strings.TrimPrefix(text, "0x"), 16, 64)
		} else if mask, err = strconv.ParseUint(text, 10, 6); err == nil {
			mask = 1 << mask
		}
		if err != nil || mask == 0 {
			return nil, fmt.Errorf("%q names no GPU of a node", text)
		}
		if len(masks)+n > maxMasks {
			return nil, fmt.Errorf("the list has more than %d places", maxMasks)
		}
		masks = append(masks, slices.Repeat([]uint64{mask}, n)...)
	}
	return masks, nil
}

// Fits returns an error if the binding leaves a task without any of the step's n GPUs on a node.
func (b Bind) Fits(n int) error {
	for i := range b.Masks {
		if len(b.Visible(i, n, 0)) == 0 {
			return fmt.Errorf("--gpu-bind: the GPUs of a node are 0 to %d, and place %d of the list names none of them", n-1, i)
		}
	}
	return nil
}

// Visible returns the indices, among the step's n GPUs on a node, that a task sees. perTask is the
// value of --gpus-per-task; 0 means all.
func (b Bind) Visible(task, n, perTask int) []int {
	var all []int
	for i := range n {
		all = append(all, i)
	}
	switch b.Kind {
	case BindNone:
		return all
	case BindSingle:
		if n == 0 {
			return nil
		}
		i := task / b.Tasks % n
		return all[i : i+1]
	case BindPerTask:
		perTask = b.GPUs
	case BindMap:
		mask := b.Masks[task%len(b.Masks)]
		return slices.DeleteFunc(all, func(i int) bool { return i > 63 || mask>>i&1 == 0 })
	}
	if perTask <= 0 {
		return all
	}
	from := min(task*perTask, n)
	return all[from:min(from+perTask, n)]
}
