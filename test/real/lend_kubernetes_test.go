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

	"github.com/sluice-project/sluice/agent/guest"
)

const kubeImage = "local/busybox:1"

// containerdConf takes the node's name. A kubelet would end the pods of another that shared its runtime.
const containerdConf = `version = 2
root = "/run/%[1]s/root"
state = "/run/%[1]s/state"
disabled_plugins = ["io.containerd.internal.v1.opt"]
[grpc]
address = "/run/%[1]s/containerd.sock"
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "` + kubeImage + `"
restrict_oom_score_adj = true
disable_cgroup = true
disable_apparmor = true
[plugins."io.containerd.grpc.v1.cri".containerd]
snapshotter = "native"
`

// kubeletConf takes the node's name and port.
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
containerRuntimeEndpoint: unix:///run/%[1]s/containerd.sock
podLogsDir: /run/%[1]s/logs
port: %[2]d
healthzPort: 0
readOnlyPort: 0
`

// gpuPod ends its work on SIGTERM. Its first process is not on the GPU, and would start the work again.
const gpuPod = `apiVersion: v1
kind: Pod
metadata: {name: %s}
spec:
  hostNetwork: true
  %s
  containers:
    - name: work
      image: ` + kubeImage + `
      imagePullPolicy: Never
      command: [/bin/sh, -c, "trap exit TERM; while :; do %s & wait; done"]
      resources: {limits: {nvidia.com/gpu: %d}}
`

// localVolume lies on n2. The test binds it by hand, because no controller runs.
const localVolume = `apiVersion: v1
kind: PersistentVolume
metadata: {name: data}
spec:
  capacity: {storage: 1Gi}
  accessModes: [ReadWriteOnce]
  hostPath: {path: /run/n2/data, type: DirectoryOrCreate}
  claimRef: {namespace: default, name: data}
  nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: pool, operator: In, values: [n2]}]}]}}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: data, annotations: {pv.kubernetes.io/bind-completed: "yes"}}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}, volumeName: data}
`

// podPlaces ties a pod to n1 by a selector, and to n2 by its volume.
var podPlaces = map[string]string{"n1": "nodeSelector: {pool: n1}", "n2": "volumes: [{name: data, persistentVolumeClaim: {claimName: data}}]"}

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
"clusters": [{"name": "c", "cluster": {"server": "https://127.0.0.1:443", "insecure-skip-tls-verify": true}}],
"users": [{"name": "u", "user": {"token": %q}}], "contexts": [{"name": "c", "context": {"cluster": "c", "user": "u"}}]}`, token))
}

// apiServiceAddress is where pods find the API server: the first address of the range for Services.
const apiServiceAddress = "203.0.113.1"

// startControlPlane starts etcd, the API server and the scheduler, and writes the pods' network.
func startControlPlane(h *home, network, withoutAdmission string) (apiServer *process, admin string) {
	t := h.t
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	check(t, err)
	der, err := x509.MarshalECPrivateKey(key)
	check(t, err)
	keyFile := h.write("accounts.key", string(pem.EncodeToMemory(&pem.Block{Type: "EC PRIVATE KEY", Bytes: der})))
	admin = kubeconfig(h, "admin.conf", "admin")
	h.env = append(h.env, "KUBECONFIG="+admin)

	h.start("etcd", "etcd", "--data-dir=/run/etcd")
	apiServer = h.start("apiserver", "kube-apiserver", "--etcd-servers=http://127.0.0.1:2379", "--cert-dir="+h.path("certs"), "--advertise-address="+machineAddress,
		"--token-auth-file="+h.write("tokens.csv", "admin,admin,1,system:masters\n"), "--authorization-mode=RBAC", "--service-cluster-ip-range=203.0.113.0/24",
		"--service-account-issuer=test", "--service-account-key-file="+keyFile, "--service-account-signing-key-file="+keyFile,
		"--secure-port=443", "--allow-privileged", "--kubelet-preferred-address-types=InternalIP", "--disable-admission-plugins="+withoutAdmission)

	check(t, os.MkdirAll("/etc/cni/net.d", 0o755))
	check(t, os.WriteFile("/etc/cni/net.d/pods.conflist", []byte(network), 0o644))
	h.succeeds("the API server is ready", "kubectl", "get", "--raw", "/readyz")
	h.start("scheduler", "kube-scheduler", "--kubeconfig="+admin, "--leader-elect=false", "--secure-port=0")
	return apiServer, admin
}

// startKubernetes starts a control plane without controllers, and each node's containerd.
func startKubernetes(t *testing.T, h *home) (apiServer *process, admin string) {
	const loopback = `{"cniVersion":"0.3.1","name":"lo","plugins":[{"type":"loopback"}]}`
	apiServer, admin = startControlPlane(h, loopback, "ServiceAccount,TaintNodesByCondition")
	for _, node := range guestNodes {
		h.start("containerd-"+node, "env", "PATH=/usr/sbin:/usr/bin", "containerd", "--config", h.write(node+".toml", fmt.Sprintf(containerdConf, node)))
	}
	t.Cleanup(func() { // Only runc removes the cgroups of its containers.
		const runc = "/usr/sbin/runc --root /run/containerd/runc/k8s.io"
		for _, node := range guestNodes {
			_, stop := daemonCommands(h, node, "")
			h.try("sh", "-c", stop)
		}
		h.try("sh", "-c", fmt.Sprintf("for id in $(%s list -q); do %[1]s delete --force $id; done", runc))
	})
	image := h.write("image.tar", busyboxImage(t))
	for _, node := range guestNodes {
		h.succeeds("containerd has the image", "ctr", "--address=/run/"+node+"/containerd.sock", "--namespace=k8s.io", "images", "import", "--snapshotter=native", image)
	}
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
	submit := func(name, node string, gpus int) {
		h.run("kubectl", "create", "--validate=false", "-f", h.write(name+".yaml", fmt.Sprintf(gpuPod, name, podPlaces[node], workProgram(node, gpus), gpus)))
	}
	g := realGuest{
		kind: "kubernetes", server: apiServer, submit: submit,
		daemon: func(node string) string {
			config := h.write("kubelet-"+node+".yaml", fmt.Sprintf(kubeletConf, node, 10250+slices.Index(guestNodes, node)))
			return fmt.Sprintf("%s/kubelet --kubeconfig=%s --config=%s --node-ip=%s --node-labels=pool=%s --root-dir=/run/%[5]s/kubelet --cert-dir=/run/%[5]s/pki",
				kube, admin, config, machineAddress, node)
		},
		withdraw:        func(name string) { h.run("kubectl", "delete", "pod", name, "--ignore-not-found", "--wait=false") },
		unfit:           func() { submit("oversized", "n1", 3) },
		closeAsReleased: func(node string) { h.run("kubectl", "taint", "node", node, guest.Taint+":NoSchedule") },
		drain:           func(node string) { h.run("kubectl", "cordon", node) },
		drained: func(node string) bool {
			return h.run("kubectl", "get", "node", node, "-o", "jsonpath={.spec.unschedulable}") == "true"
		},
	}
	startDaemons(h, g)
	h.run("kubectl", "create", "--validate=false", "-f", h.write("volume.yaml", localVolume))
	h.run("kubectl", "patch", "pvc", "data", "--subresource=status", "--patch", `{"status":{"phase":"Bound"}}`)
	h.run("kubectl", "patch", "pv", "data", "--patch", fmt.Sprintf(`{"spec":{"claimRef":{"uid":%q}}}`, h.run("kubectl", "get", "pvc", "data", "-o", "jsonpath={.metadata.uid}")))
	for _, node := range guestNodes {
		h.until(node+" is ready, and has two GPUs", func() (bool, string) {
			h.try("kubectl", "patch", "node", node, "--subresource=status", "--patch", `{"status":{"capacity":{"nvidia.com/gpu":"2"}}}`)
			out, stderr, _ := h.try("kubectl", "get", "node", node, "-o", `jsonpath={.status.conditions[?(@.type=="Ready")].status} {.status.allocatable.nvidia\.com/gpu}`)
			return out == "True 2", out + stderr
		})
	}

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
