package runner

import (
	"testing"

	"github.com/sluice-project/sluice/agent/runner/shim"
	"github.com/sluice-project/sluice/workload"
)

func TestReplicasShareTheirTenantsModels(t *testing.T) {
	b := newBorder(t)
	const script = `cd $XDG_CACHE_HOME; mkdir -p huggingface/hub vllm
for dir in . huggingface/hub vllm; do echo x >>$dir/notes; echo $(cat $dir/notes); done`
	for i, c := range []struct {
		tenant workload.TenantName
		image  string
		serves bool
		want   string
	}{
		{"red", "", true, "x\nx\nx\n"},
		{"red", b.image, true, "x\nx x\nx x\n"},
		{"red", "", false, "x\nx x x\nx\n"},
		{"blue", "", true, "x\nx\nx\n"},
	} {
		s := b.job(c.tenant, script)
		s.Image, s.Cache = c.image, true
		if c.serves {
			s.Serve = &shim.Serve{Host: "127.0.0.1"}
		}
		if got := b.run(s); got != c.want {
			t.Errorf("run %d: got %q, want %q", i, got, c.want)
		}
	}
}

func TestAWholeCacheIsSharedWithinItsTenant(t *testing.T) {
	b := newBorder(t)
	for i, c := range []struct {
		tenant workload.TenantName
		want   string
	}{{"red", "x\n"}, {"red", "x\nx\n"}, {"blue", "x\n"}} {
		s := b.job(c.tenant, `cd $XDG_CACHE_HOME; echo x >>notes; cat notes`)
		s.Cache, s.WholeCache = true, true
		if got := b.run(s); got != c.want {
			t.Errorf("run %d: got %q, want %q", i, got, c.want)
		}
	}
}
