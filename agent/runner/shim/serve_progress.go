//go:build linux

package shim

import (
	"fmt"
	"io"
	"math"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/agent/runner/liveness"
	"github.com/sluice-project/sluice/workload"
)

// progressMetrics are the metrics whose change shows that an engine works.
type progressMetrics struct {
	steps []string // These change during a request.
	hints []string // These may stand still for a whole request, so they never prove a stall.
}

// engines holds the default of serve.progress, by the prefix of the load's metrics.
var engines = map[string]progressMetrics{
	// vLLM counts only the steps that give a token. During a long prompt, only the use of its cache grows.
	"vllm": {
		steps: []string{"vllm:iteration_tokens_total_count", "vllm:generation_tokens_total"},
		hints: []string{"vllm:prompt_tokens_total", "vllm:kv_cache_usage_perc", "vllm:gpu_cache_usage_perc"},
	},
	"sglang": {
		steps: []string{"sglang:realtime_tokens_total"},
		hints: []string{"sglang:prompt_tokens_total", "sglang:generation_tokens_total", "sglang:num_used_tokens"},
	},
	"llamacpp": {
		steps: []string{"llamacpp:n_decode_total"},
		hints: []string{"llamacpp:prompt_tokens_total", "llamacpp:tokens_predicted_total"},
	},
}

func progressMetricsOf(serve workload.Serve) progressMetrics {
	if len(serve.Progress) > 0 || len(serve.Load) == 0 {
		return progressMetrics{steps: serve.Progress}
	}
	prefix, _, _ := strings.Cut(serve.Load[0], ":")
	return engines[prefix]
}

// readSample reads load and progress from a page of metrics. It rounds the load up. A progress metric may be missing,
// as servers list some counters only after the first request.
func readSample(r io.Reader, serve workload.Serve) (liveness.Sample, error) {
	progress := progressMetricsOf(serve)
	sums, err := sumMetrics(r, slices.Concat(serve.Load, progress.steps, progress.hints))
	if err != nil {
		return liveness.Sample{}, err
	}
	load := 0.0
	for _, name := range serve.Load {
		sum, found := sums[name]
		if !found {
			return liveness.Sample{}, fmt.Errorf("has no metric %s", name)
		}
		if math.IsNaN(sum) {
			return liveness.Sample{}, fmt.Errorf("gives no count for %s", name)
		}
		load += sum
	}
	sample := liveness.Sample{Load: int64(math.Ceil(min(load, workload.MaxLoad)))}
	for i, name := range slices.Concat(progress.steps, progress.hints) {
		if sum, found := sums[name]; found && !math.IsNaN(sum) {
			sample.Progress = append(sample.Progress, sum)
			sample.CountsSteps = sample.CountsSteps || i < len(progress.steps)
		}
	}
	return sample, nil
}
