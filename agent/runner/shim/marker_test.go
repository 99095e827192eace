//go:build linux

package shim

import (
	"encoding/json"
	"fmt"
	"testing"

	"github.com/sluice-project/sluice/workload/checkpoint"
)

func TestAReleasedAgentCanReadALongMarker(t *testing.T) {
	var list []checkpoint.Kept
	for step := range int64(32) {
		for part := range 8 {
			line := checkpoint.Line{Step: step, Part: part, Parts: 8, Bytes: 1 << 30, Path: fmt.Sprintf("checkpoint-%08d/model-shard-%05d.safetensors", step, part)}
			list = checkpoint.Add(list, line, 8)
		}
	}
	data, err := encodeMarker(checkpoint.MarkerOf(list))
	var got checkpoint.Saved
	if err != nil || len(data) > releasedMarkerBytes || json.Unmarshal(data, &got) != nil {
		t.Fatalf("got %d bytes, %v, want JSON of at most %d", len(data), err, releasedMarkerBytes)
	}
	if _, has := got.At(30); got.Step != 31 || !has {
		t.Errorf("got step %d with %d earlier ones, want 31 and the step before", got.Step, len(got.Earlier))
	}
}
