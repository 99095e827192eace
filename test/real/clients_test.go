//go:build real

package real

import (
	"os"
	"testing"
)

// Each client of Slurm submits jobs, watches them, cancels one, and meets failures and time limits.
func TestSlurmClients(t *testing.T) {
	onlyWithAll(t)
	for _, client := range []struct{ name, environment string }{
		{"submitit", "torch"}, {"torchrun", "torch"}, {"accelerate", "torch"}, {"dask", "clients"}, {"parsl", "workflows"}, {"optuna", "workflows"},
	} {
		t.Run(client.name, func(t *testing.T) {
			c := startCluster(newHome(t, client.environment), 2, 4)
			check(t, os.CopyFS(c.work, os.DirFS("testdata/clients")))
			token := c.run("sluice", "token", "person", "researcher", "--role", "submitter", "--bind")
			c.env = append(c.env, "SLUICE_TOKEN=", "SLUICE_TOKEN_FILE="+c.write("token", token))
			t.Log(c.run("python", "try_"+client.name+".py"))
		})
	}
}
