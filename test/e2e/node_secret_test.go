package e2e

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/sluice-project/sluice/agent/device/devicetest/nvmlfake"
	"github.com/sluice-project/sluice/agent/runner/shim"
	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/test/expect"
)

// secretSite is one server and its nodes, which share a node secret.
type secretSite struct {
	*cluster
	pool, secret string
}

func newSecretSite(t *testing.T) *secretSite {
	h := newHome(t)
	s := &secretSite{pool: h.pool(), secret: h.write("secret", strings.Repeat("a", 32))}
	s.cluster = lone(h, "--node-secret-file", s.secret)
	s.policy(s.pool)
	return s
}

func (s *secretSite) join(node string) *process {
	return s.h.start("agent-"+node, nil, append(s.agentArgs(node, "1xRTX 3080"), "--node-secret-file", s.secret)...)
}

// restart starts the stopped server at its old address, on whatever its directory has now.
func (s *secretSite) restart(secret string) {
	server := s.servers[0]
	server.args[len(server.args)-1], server.conn = secret, nil
	server.start(s.h)
	s.connect()
}

func (s *secretSite) loseVolume() {
	s.servers[0].kill(s.h.t)
	expect.NoError(s.h.t, os.RemoveAll(s.servers[0].dir))
}

func (s *secretSite) probe(node string) answer {
	return cli{h: s.h}.run("", "agent", "ready", "--data-dir", s.h.path(node))
}

func (s *secretSite) awaitProbe(node string, code int, text string) {
	s.h.t.Helper()
	poll(s.h.t, time.Minute, fmt.Sprintf("the probe of %s ends with %d and %q", node, code, text), func() (bool, string) {
		a := s.probe(node)
		return a.code == code && strings.Contains(a.out+a.err, text), fmt.Sprintf("%+v", a)
	})
}

// awaitMiner returns the pid of a node's miner, once the server knows of another one than before.
func (s *secretSite) awaitMiner(node, before string) (pid string) {
	s.h.t.Helper()
	poll(s.h.t, 2*time.Minute, node+" has a new miner", func() (bool, string) {
		list, err := s.servers[0].ListGpus(brief(s.h.t, 5*time.Second), &sluicev1.ListGpusRequest{})
		for _, g := range list.GetGpus() {
			if pid = fmt.Sprint(g.Pid); g.Node == node && g.Use == "mining" && pid != before {
				return true, ""
			}
		}
		return false, fmt.Sprint(list, err)
	})
	return pid
}

func TestAnAgentWithTheSecretFollowsAReplacedServer(t *testing.T) {
	t.Parallel()
	s := newSecretSite(t)
	for i := range 40 { // The first cluster's epochs lie above those of the next.
		s.cli().must("", "token", "node", fmt.Sprint("unused-", i))
	}
	expect.Equal(t, "the probe without an agent", s.probe("n1").code, 1)
	agent := s.join("n1")
	first := s.awaitMiner("n1", "")
	certificate := func() string {
		data, _ := os.ReadFile(identity.CredentialFile(s.h.path("n1", "identity")))
		return string(data)
	}
	own := certificate()

	s.loseVolume()
	poll(t, time.Minute, "the agent notices the outage", func() (bool, string) {
		return strings.Contains(agent.log(), "server session ended"), tail(agent.log(), 500)
	})
	expect.Equal(t, "the probe during an outage", s.probe("n1").code, 0)

	s.restart(s.h.write("another-secret", strings.Repeat("b", 32)))
	s.awaitProbe("n1", 1, "another cluster")
	poll(t, time.Minute, "the agent has asked that server for the secret", func() (bool, string) {
		return strings.Contains(agent.log(), "another node secret"), tail(agent.log(), 500)
	})
	expect.Equal(t, "the certificate is kept beside a server without the secret", certificate() == own, true)

	s.loseVolume()
	s.restart(s.secret)
	s.policy(s.pool)
	s.awaitProbe("n1", 0, "ready")
	s.awaitMiner("n1", first)
	expect.Equal(t, "the node's miners", len(s.h.works()), 1)

	s.cli().must("", "node", "remove", "n1", "--revoke", "--yes")
	s.awaitProbe("n1", 1, "revoked")
}

func TestARestoredServerGetsTheNodesThatJoinedAfterItsBackup(t *testing.T) {
	t.Parallel()
	s := newSecretSite(t)
	server, backup := s.servers[0], s.h.path("backup")
	s.cli().must("", "cluster", "snapshot", "save", backup)
	s.join("running")
	stopped := s.join("expired")
	s.ready("running", time.Minute)
	s.ready("expired", time.Minute)
	stopped.signal(t, syscall.SIGTERM)
	stopped.exit(t, time.Minute)
	expireCertificate(t, filepath.Join(server.dir, "ca"), s.h.path("expired", "identity"), "expired")

	server.kill(t)
	lost := s.h.path("lost")
	expect.NoError(t, errors.Join(os.Rename(server.dir, lost), os.Mkdir(server.dir, 0o700)))
	for _, name := range []string{"ca", "admin-token"} {
		expect.NoError(t, os.Rename(filepath.Join(lost, name), filepath.Join(server.dir, name)))
	}
	raft := strings.Replace(server.grpc, ":7070", ":7071", 1)
	s.cli().must("", "cluster", "snapshot", "restore", backup, "--data-dir", server.dir, "--id", server.id, "--raft", raft)
	s.restart(s.secret)
	s.join("expired")
	for _, node := range []string{"running", "expired"} {
		s.ready(node, 2*time.Minute)
		s.awaitProbe(node, 0, "ready")
	}
}

func expireCertificate(t *testing.T, caDir, dir, node string) {
	ca, err := identity.LoadCA(caDir)
	expect.NoError(t, err)
	request, err := identity.NewRequest()
	expect.NoError(t, err)
	certificate, err := ca.Issue(request.CSR, identity.Agent, node, nil, time.Now().AddDate(-1, 0, 0))
	expect.NoError(t, err)
	credential, err := request.Accept(ca.Trust, certificate)
	expect.NoError(t, err)
	expect.NoError(t, credential.Save(dir))
}

func TestANewPodRestoresPowerLimitsWithoutAServer(t *testing.T) {
	t.Parallel()
	h := newHome(t)
	library, err := nvmlfake.Build(t.TempDir())
	if errors.Is(err, nvmlfake.ErrNoCompiler) {
		t.Skip(err)
	}
	expect.NoError(t, err)
	script := nvmlfake.NewScript(t)
	script.Set(nil, nvmlfake.New("GPU-a", 0))
	script.SetLimit("GPU-a", "250000")
	boot, err := shim.BootID()
	expect.NoError(t, err)
	h.write("run/power-limits.json", fmt.Sprintf(`{"boot": %q, "gpus": {"GPU-a": {"admin_mw": 300000, "own_mw": [250000]}}}`, boot))
	nobody := ownHost()
	kubeconfig := fmt.Sprintf("{clusters: [{cluster: {server: 'https://%s:6443'}}], users: [{user: {token: t}}]}", nobody)
	agent := h.start("agent", append(script.Env(), "LD_LIBRARY_PATH="+filepath.Dir(library)),
		"agent", "--node", "n1", "--address", "127.0.0.1", "--servers", nobody+":7070", "--data-dir", h.path("n1"),
		"--node-secret-file", h.write("secret", strings.Repeat("a", 32)), "--gpu-state-dir", h.path("run"), "--fill", "kubernetes",
		"--kubeconfig", h.write("kubeconfig", kubeconfig), "--kubelet-dir", h.path("kubelet"), "--nri-socket", h.path("nri.sock"))
	poll(t, time.Minute, "the GPU has its administrator's limit", func() (bool, string) {
		return script.Limit("GPU-a") == "300000", script.Limit("GPU-a") + agent.log()
	})
	agent.signal(t, syscall.SIGTERM)
	agent.exit(t, time.Minute)
	_, err = os.Stat(h.path("run"))
	expect.Equal(t, "the state's directory is gone", os.IsNotExist(err), true)
}
