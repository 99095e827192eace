//go:build real

package real

import (
	"archive/tar"
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
)

const kubeImage = "local/busybox:1"

const containerdConf = `version = 2
root = "/run/containerd-root"
disabled_plugins = ["io.containerd.internal.v1.opt"]
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "` + kubeImage + `"
restrict_oom_score_adj = true
disable_cgroup = true
disable_apparmor = true
[plugins."io.containerd.grpc.v1.cri".containerd]
snapshotter = "native"
`

const kubeletConf = `apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
cgroupsPerQOS: false
enforceNodeAllocatable: []
failSwapOn: false
oomScoreAdj: 0
makeIPTablesUtilChains: false
localStorageCapacityIsolation: false
evictionHard: {memory.available: 1Mi}
imageGCHighThresholdPercent: 100
nodeStatusUpdateFrequency: 2s
`

// gpuPod ends its work on SIGTERM. Its first process is not on the GPU, and would start the work again.
const gpuPod = `apiVersion: v1
kind: Pod
metadata: {name: %s}
spec:
  hostNetwork: true
  containers:
    - name: work
      image: ` + kubeImage + `
      imagePullPolicy: Never
      command: [/bin/sh, -c, "trap exit TERM; while :; do ` + gpuWork + ` & wait; done"]
      resources: {limits: {nvidia.com/gpu: %d}}
`

func tarOf(t *testing.T, files map[string][]byte) []byte {
	var out bytes.Buffer
	w := tar.NewWriter(&out)
	for _, name := range slices.Sorted(maps.Keys(files)) {
		check(t, w.WriteHeader(&tar.Header{Name: name, Mode: 0o755, Size: int64(len(files[name]))}))
		_, err := w.Write(files[name])
		check(t, err)
	}
	check(t, w.Close())
	return out.Bytes()
}

// busyboxImage returns an archive as `docker save` writes it.
func busyboxImage(t *testing.T) string {
	busybox, err := os.ReadFile("/usr/bin/busybox")
	check(t, err)
	layer := tarOf(t, map[string][]byte{"bin/sh": busybox, "bin/sleep": busybox})
	config := fmt.Sprintf(`{"architecture":%q,"os":"linux","config":{"Entrypoint":["/bin/sleep","999999"],"Env":["PATH=/bin"]},"rootfs":{"type":"layers","diff_ids":["sha256:%x"]}}`,
		runtime.GOARCH, sha256.Sum256(layer))
	manifest := `[{"Config":"config.json","RepoTags":["` + kubeImage + `"],"Layers":["layer.tar"]}]`
	return string(tarOf(t, map[string][]byte{"layer.tar": layer, "config.json": []byte(config), "manifest.json": []byte(manifest)}))
}

func kubeconfig(h *home, name, token string) string {
	return h.write(name, fmt.Sprintf(`{"apiVersion": "v1", "kind": "Config", "current-context": "c",
"clusters": [{"name": "c", "cluster": {"server": "https://127.0.0.1:6443", "insecure-skip-tls-verify": true}}],
"users": [{"name": "u", "user": {"token": %q}}], "contexts": [{"name": "c", "context": {"cluster": "c", "user": "u"}}]}`, token))
}

// startKubernetes starts a control plane without controllers, and containerd.
func startKubernetes(t *testing.T, h *home) (apiServer *process, admin string) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	check(t, err)
	der, err := x509.MarshalECPrivateKey(key)
	check(t, err)
	keyFile := h.write("accounts.key", string(pem.EncodeToMemory(&pem.Block{Type: "EC PRIVATE KEY", Bytes: der})))
	admin = kubeconfig(h, "admin.conf", "admin")
	h.env = append(h.env, "KUBECONFIG="+admin)

	h.start("etcd", "etcd", "--data-dir=/run/etcd")
	apiServer = h.start("apiserver", "kube-apiserver", "--etcd-servers=http://127.0.0.1:2379", "--cert-dir="+h.path("certs"), "--advertise-address="+machineAddress,
		"--token-auth-file="+h.write("tokens.csv", "admin,admin,1,system:masters\n"), "--authorization-mode=RBAC", "--service-cluster-ip-range=10.0.0.0/24",
		"--service-account-issuer=test", "--service-account-key-file="+keyFile, "--service-account-signing-key-file="+keyFile,
		"--disable-admission-plugins=ServiceAccount,TaintNodesByCondition")

	check(t, os.MkdirAll("/etc/cni/net.d", 0o755))
	check(t, os.WriteFile("/etc/cni/net.d/lo.conflist", []byte(`{"cniVersion":"0.3.1","name":"lo","plugins":[{"type":"loopback"}]}`), 0o644))
	h.start("containerd", "env", "PATH=/usr/sbin:/usr/bin", "containerd", "--config", h.write("containerd.toml", containerdConf))
	t.Cleanup(func() { // Only runc removes the cgroups of its containers.
		const runc = "/usr/sbin/runc --root /run/containerd/runc/k8s.io"
		_, stop := daemonCommands(h, "")
		h.try("sh", "-c", fmt.Sprintf("%s; for id in $(%s list -q); do %[2]s delete --force $id; done", stop, runc))
	})
	image := h.write("image.tar", busyboxImage(t))
	succeeds := func(what, program string, args ...string) {
		h.until(what, func() (bool, string) {
			_, stderr, err := h.try(program, args...)
			return err == nil, stderr
		})
	}
	succeeds("containerd has the image", "ctr", "--namespace=k8s.io", "images", "import", "--snapshotter=native", image)
	succeeds("the API server is ready", "kubectl", "get", "--raw", "/readyz")
	h.start("scheduler", "kube-scheduler", "--kubeconfig="+admin, "--leader-elect=false", "--secure-port=0")
	return apiServer, admin
}

func TestLendToKubernetes(t *testing.T) {
	t.Parallel()
	kube := environment(t, "kube")
	if !onOwnMachine(t, "containerd", "runc", "busybox-static", "etcd-server") {
		return
	}
	h := newHome(t, "kube")
	apiServer, admin := startKubernetes(t, h)
	submit := func(name string, gpus int) {
		h.run("kubectl", "create", "--validate=false", "-f", h.write(name+".yaml", fmt.Sprintf(gpuPod, name, gpus)))
	}
	g := realGuest{
		kind: "kubernetes", server: apiServer, submit: submit,
		daemon:   fmt.Sprintf("%s/kubelet --kubeconfig=%s --config=%s --node-ip=%s --root-dir=/run/kubelet", kube, admin, h.write("kubelet.yaml", kubeletConf), machineAddress),
		withdraw: func(name string) { h.run("kubectl", "delete", "pod", name, "--ignore-not-found", "--wait=false") },
		unfit:    func() { submit("oversized", 3) },
	}
	start, _ := daemonCommands(h, g.daemon)
	h.run("sh", "-c", start)
	h.until("the node is ready, and has two GPUs", func() (bool, string) {
		h.try("kubectl", "patch", "node", "n1", "--subresource=status", "--patch", `{"status":{"capacity":{"nvidia.com/gpu":"2"}}}`)
		out, stderr, _ := h.try("kubectl", "get", "node", "n1", "-o", `jsonpath={.status.conditions[?(@.type=="Ready")].status} {.status.allocatable.nvidia\.com/gpu}`)
		return out == "True 2", out + stderr
	})

	// The agent has only the shipped rights.
	rights, err := filepath.Abs("../../deploy/kubernetes/sluice.yaml")
	check(t, err)
	h.run("kubectl", "create", "--validate=false", "-f", rights)
	g.config = kubeconfig(h, "sluice.conf", h.run("kubectl", "--namespace=kube-system", "create", "token", "sluice", "--duration=24h"))
	h.until("Sluice may not cordon the node", func() (bool, string) {
		_, stderr, _ := h.try("kubectl", "--kubeconfig="+g.config, "patch", "node", "n1", "--dry-run=server", "--patch", `{"spec":{"unschedulable":true}}`)
		return strings.Contains(stderr, "only the taint"), stderr
	})
	lendErrand(h, g)
}
