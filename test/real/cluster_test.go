//go:build real

package real

import (
	"cmp"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/test/sandbox"
)

// cluster is one server, and an agent with simulated GPUs for each node. Commands of its home
// act as its admin.
type cluster struct {
	*home
	grpc, url string
	token     string
	gpus      int // Each node has so many.
	server    *process
	agents    map[string]*process
	// hosts has the nodes that need an address of their own, so that their replicas' ports cannot collide.
	hosts map[string]string
}

// startCluster starts the nodes n1, n2 and so on under testdata/policy.yaml, which has nothing
// to mine. The nodes share the home's working directory.
func startCluster(h *home, nodes, gpus int) *cluster {
	h.t.Helper()
	host := sandbox.OwnHost()
	c := &cluster{home: h, grpc: host + ":7070", url: "http://" + host + ":7080", gpus: gpus, agents: map[string]*process{}}
	c.server = h.start("server", "sluice", "server", "--bootstrap", "--id", "s1", "--data-dir", h.path("s1"),
		"--grpc", c.grpc, "--http", host+":7080", "--raft", host+":7071")
	h.until("the server makes an admin", func() (bool, string) {
		token, err := os.ReadFile(h.path("s1", "admin-token"))
		c.token = strings.TrimSpace(string(token))
		return c.token != "", fmt.Sprint(err)
	})
	h.env = append(h.env, "SLUICE_ADDR="+c.grpc, "SLUICE_URL="+c.url, "SLUICE_TOKEN="+c.token, "SLUICE_CACERT="+h.path("s1", "ca", "ca.pem"))
	policy, err := os.ReadFile("testdata/policy.yaml")
	check(h.t, err)
	c.apply(strings.ReplaceAll(string(policy), "{work}", h.work))
	for i := range nodes {
		c.startAgent(fmt.Sprint("n", i+1))
	}
	h.until("every GPU is known", func() (bool, string) {
		var list sluicev1.ListGpusResponse
		c.get("gpus", &list)
		return len(list.Gpus) == nodes*gpus, list.String()
	})
	return c
}

// startAgent starts the agent of a new node, or that of a known node again.
func (c *cluster) startAgent(node string) {
	c.t.Helper()
	var join string
	if c.agents[node] == nil {
		join = c.run("sluice", "token", "node", node)
	}
	c.agents[node] = c.start(node, "env", "-u", "SLUICE_TOKEN", "SLUICE_JOIN_TOKEN="+join, "sluice", "agent", "--node", node,
		"--site", "hall", "--hall", "air", "--address", cmp.Or(c.hosts[node], "127.0.0.1"), "--data-dir", c.path(node), "--own-accounts=false",
		"--servers", c.grpc, "--sim", fmt.Sprint(c.gpus, "xV100"))
}

// apply brings policy documents into force.
func (c *cluster) apply(documents string) {
	c.t.Helper()
	file := c.path("policy.yaml")
	check(c.t, os.WriteFile(file, []byte(documents), 0o644))
	c.until("the policy is in force", func() (bool, string) {
		cmd := c.command(c.t.Context(), "sluice", "policy", "apply", "--yes", "-f", file)
		out, err := cmd.CombinedOutput()
		const tryAgain = 6
		if err != nil && cmd.ProcessState.ExitCode() != tryAgain {
			c.t.Fatalf("sluice policy apply: %v\n%s", err, out)
		}
		return err == nil, string(out)
	})
}

// submit hands in a Job document and returns the job's id.
func (c *cluster) submit(document string) string {
	c.t.Helper()
	file := c.path("job.yaml")
	check(c.t, os.WriteFile(file, []byte(document), 0o644))
	return c.run("sluice", "job", "submit", file)
}

func (c *cluster) job(id string) *sluicev1.Job {
	c.t.Helper()
	var job sluicev1.Job
	c.get("jobs/"+id, &job)
	return &job
}

// get reads a path below /api/v1. A look over REST costs a twentieth of one by the command line.
func (c *cluster) get(path string, answer proto.Message) {
	c.t.Helper()
	c.until("GET "+path, func() (bool, string) {
		request, err := http.NewRequest(http.MethodGet, c.url+"/api/v1/"+path, nil)
		check(c.t, err)
		request.Header.Set("Authorization", "Bearer "+c.token)
		response, err := http.DefaultClient.Do(request)
		check(c.t, err)
		defer response.Body.Close()
		body, err := io.ReadAll(response.Body)
		check(c.t, err)
		if response.StatusCode == http.StatusServiceUnavailable {
			return false, string(body)
		}
		if response.StatusCode != http.StatusOK {
			c.t.Fatalf("GET %s: %s: %s", path, response.Status, body)
		}
		check(c.t, protojson.UnmarshalOptions{DiscardUnknown: true}.Unmarshal(body, answer))
		return true, ""
	})
}
