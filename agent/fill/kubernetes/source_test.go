package kubernetes

import (
	"cmp"
	"context"
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	nri "github.com/containerd/nri/pkg/api"
	"google.golang.org/grpc"
	podresources "k8s.io/kubelet/pkg/apis/podresources/v1"

	"github.com/sluice-project/sluice/agent/fill"
	"github.com/sluice-project/sluice/test/wait"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// recorder is an agent whose miners never leave.
type recorder struct {
	last     atomic.Value
	yielded  []string
	patience time.Duration
}

func (r *recorder) Report(a fill.Allocation) {
	r.last.Store(fmt.Sprintf("%v closed=%q release=%t err=%v warning=%v", a.Work, a.Closed, a.ReleaseDriver, cmp.Or(a.Err, a.Fault), a.Warning))
}

func (r *recorder) Yield(ctx context.Context, w fill.Work) error {
	deadline, bounded := ctx.Deadline()
	if r.yielded, r.patience = w.GPUs, time.Until(deadline); !bounded {
		r.patience = time.Hour
	}
	return context.DeadlineExceeded
}

type fakeKubelet struct {
	podresources.UnimplementedPodResourcesListerServer
}

func (fakeKubelet) List(context.Context, *podresources.ListPodResourcesRequest) (*podresources.ListPodResourcesResponse, error) {
	main := &podresources.ContainerResources{Devices: []*podresources.ContainerDevices{{ResourceName: "nvidia.com/gpu", DeviceIds: []string{"GPU-a"}}}}
	p := &podresources.PodResources{Namespace: "default", Name: "chat", Containers: []*podresources.ContainerResources{main}}
	return &podresources.ListPodResourcesResponse{PodResources: []*podresources.PodResources{p}}, nil
}

func startKubelet(t *testing.T) (dir string) {
	dir, err := os.MkdirTemp("", "k") // A socket's path must be short.
	check(t, err)
	t.Cleanup(func() { os.RemoveAll(dir) })
	check(t, os.Mkdir(dir+"/pod-resources", 0o700))
	listener, err := net.Listen("unix", dir+"/pod-resources/kubelet.sock")
	check(t, err)
	server := grpc.NewServer()
	podresources.RegisterPodResourcesListerServer(server, fakeKubelet{})
	go server.Serve(listener)
	t.Cleanup(server.Stop)
	return dir
}

func writeKubeconfig(t *testing.T, dir, cluster, user string) string {
	const form = "{current-context: c, contexts: [{name: c, context: {cluster: k, user: u}}], " +
		"clusters: [{name: k, cluster: {%s}}], users: [{name: u, user: {%s}}]}"
	path := filepath.Join(dir, "kubeconfig")
	check(t, os.WriteFile(path, fmt.Appendf(nil, form, cluster, user), 0o600))
	return path
}

// startAPIServer has the node n1 with one running pod. Its watches pass on what the channels bring.
func startAPIServer(t *testing.T, dir string, pods, nodes chan string) (kubeconfig string) {
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		item, events := podJSON("Running", oneGPU), pods
		if r.FormValue("fieldSelector") != "spec.nodeName=n1" {
			item, events = `{"metadata": {"name": "n1"}}`, nodes
		}
		if r.Header.Get("Authorization") != "Bearer good" {
			http.Error(w, `{"message": "who is that"}`, http.StatusUnauthorized)
			return
		}
		if r.FormValue("watch") == "" {
			fmt.Fprintf(w, `{"items": [%s]}`, item)
			return
		}
		for r.Context().Err() == nil {
			w.(http.Flusher).Flush()
			select {
			case event := <-events:
				io.WriteString(w, event)
			case <-r.Context().Done():
			}
		}
	}))
	t.Cleanup(server.Close)
	ca := base64.StdEncoding.EncodeToString(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}))
	return writeKubeconfig(t, dir, fmt.Sprintf("server: %q, certificate-authority-data: %q", server.URL, ca), "tokenFile: token")
}

func TestTheSourceFollowsItsNode(t *testing.T) {
	t.Parallel()
	dir, host := startKubelet(t), &recorder{}
	pods, nodes := make(chan string), make(chan string)
	check(t, os.WriteFile(dir+"/token", []byte("good\n"), 0o600))
	s, err := New(Config{Node: "n1", Kubeconfig: startAPIServer(t, dir, pods, nodes), KubeletDir: dir, NRISocket: dir + "/nri"})
	check(t, err)
	var wg sync.WaitGroup
	wg.Go(func() { s.Run(t.Context(), host) })
	t.Cleanup(wg.Wait)
	await := func(want string) {
		t.Helper()
		wait.Until(t, "the report has "+want, func() (bool, string) {
			got := fmt.Sprint(host.last.Load())
			return strings.Contains(got, want), got
		})
	}
	modified := func(object string) string { return `{"type": "MODIFIED", "object": ` + object + "}\n" }

	await(`[{pod default/chat [GPU-a]}] closed="" release=false err=<nil> warning=there is no NRI`)
	nodes <- modified(`{"metadata": {"name": "n1", "labels": {"nvidia.com/gpu.deploy.dcgm": "paused-for-mig-change"}}}`)
	await(`paused nvidia.com/gpu.deploy.dcgm" release=true`)
	nodes <- modified(`{"metadata": {"name": "n1", "labels": {"nvidia.com/gpu.deploy.dcgm": "false"}}, "spec": {"unschedulable": true}}`)
	await(`cordoned" release=false`)
	pods <- modified(podJSON("Succeeded", oneGPU))
	await(`[] closed="the node is cordoned" release=true`)
	nodes <- modified(`{"metadata": {"name": "n1"}, "spec": {"taints": [{"key": "karpenter.sh/disrupted"}]}}`)
	await(`[] closed="an autoscaler is removing the node" release=true`)
	nodes <- modified(`{"metadata": {"name": "n1"}, "spec": {"taints": [{"key": "nvidia.com/gpu"}]}}`)
	await(`[] closed="" release=false`)
	nodes <- `{"type": "DELETED", "object": {"metadata": {"name": "n1"}}}` + "\n"
	await(`[] closed="Kubernetes has deleted the node" release=true err=<nil>`)

	check(t, os.WriteFile(dir+"/token", []byte("old"), 0o600))
	nodes <- `{"type": "ERROR", "object": {"status": "Failure"}}`
	await("401 Unauthorized: who is that")
	check(t, os.WriteFile(dir+"/token", []byte("good"), 0o600))
	await(`closed="" release=false err=<nil>`)
	check(t, os.WriteFile(dir+"/nri", nil, 0o600))
	await("err=NRI does not answer")
}

func TestTheHookAnswersInTimeAndWithoutAnError(t *testing.T) {
	t.Parallel()
	host := &recorder{}
	h := &hook{host: host, source: &Source{config: Config{KubeletDir: t.TempDir(), Log: slog.New(slog.DiscardHandler)}, pods: newTracker()}}
	p := &nri.PodSandbox{Namespace: "default", Name: "chat", Uid: "1"}
	for _, c := range []struct{ spec, want string }{{"", "[]"}, {oneGPU, "[unknown]"}} {
		h.source.pods.watched = map[string]pod{chat: parse[pod](t, podJSON("Pending", c.spec))}
		_, _, err := h.CreateContainer(t.Context(), p, &nri.Container{Name: "main"})
		check(t, err)
		check(t, h.StartContainer(t.Context(), p, &nri.Container{Name: "main"}))
		if got := fmt.Sprint(host.yielded); got != c.want || host.patience >= nri.DefaultPluginRequestTimeout {
			t.Errorf("without a kubelet: got %s freed within %s, want %s within the runtime's limit", got, host.patience, c.want)
		}
	}
}

func TestWhichDevicesAreGPUs(t *testing.T) {
	p := parse[*podresources.PodResources](t, `{"containers": [{"devices": [
		{"resource_name": "nvidia.com/gpu.shared", "device_ids": ["0::1"]}, {"resource_name": "nvidia.com/mig-1g.5gb", "device_ids": ["1:0"]},
		{"resource_name": "nvidia.com/a100", "device_ids": ["GPU-a"]}, {"resource_name": "nvidia.com/hostdev", "device_ids": ["2"]},
		{"resource_name": "gpu.intel.com/i915", "device_ids": ["3"]}], "dynamic_resources": [
		{"claim_name": "card", "claim_resources": [{"driver_name": "gpu.nvidia.com"}]},
		{"claim_name": "net", "claim_resources": [{"driver_name": "dra.net"}]}]}]}`)
	if got, want := fmt.Sprint(listing{}.with(p).gpus), "[0::1 1:0 GPU-a claim card]"; got != want {
		t.Errorf("the kubelet's: got %s, want %s", got, want)
	}
	c := &nri.Container{
		Env:         []string{"NVIDIA_VISIBLE_DEVICES=all", "NVIDIA_VISIBLE_DEVICES=GPU-a,MIG-b", "TITLE=GPU-test"},
		Mounts:      []*nri.Mount{{Source: "/dev/null", Destination: "/var/run/nvidia-container-devices/GPU-c"}, {Destination: "/GPU-data"}},
		CDIDevices:  []*nri.CDIDevice{{Name: "nvidia.com/gpu=GPU-d"}},
		Annotations: map[string]string{"cdi.k8s.io/plugin": "nvidia.com/gpu=GPU-e"},
	}
	if got, want := fmt.Sprint(namedGPUs(c)), "[GPU-a MIG-b GPU-c GPU-d GPU-e]"; got != want {
		t.Errorf("the runtime's: got %s, want %s", got, want)
	}
}

func TestABadKubeconfigIsRefused(t *testing.T) {
	for _, c := range []struct{ cluster, user, want string }{
		{"", "token: hush", "names no server"},
		{"server: s", "exec: {command: login}", "credential plugin"},
		{"server: s", "tokenFile: gone", "gone: no such file"},
		{"server: s, certificate-authority-data: AAAA", "token: hush", "no PEM"},
		{"server: [", "token: hush", "kubeconfig"},
	} {
		_, err := New(Config{Kubeconfig: writeKubeconfig(t, t.TempDir(), c.cluster, c.user)})
		if got := fmt.Sprint(err); !strings.Contains(got, c.want) || strings.Contains(got, "hush") {
			t.Errorf("got %s, want an error with %q and without the token", got, c.want)
		}
	}
}

func TestANodeMayLackItsDriverAfterAStart(t *testing.T) {
	ready := time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)
	for _, c := range []struct {
		gpus  string
		after time.Duration
		want  bool
	}{{"0", time.Minute, true}, {"8", time.Minute, false}, {"0", driverTimeout, false}} {
		n := parse[node](t, `{"status": {"capacity": {"nvidia.com/gpu": "8"}, "allocatable": {"cpu": "4", "nvidia.com/gpu": "`+c.gpus+`"},
			"conditions": [{"type": "DiskPressure"}, {"type": "Ready", "lastTransitionTime": "2026-01-01T12:00:00Z"}]}}`)
		if got := n.starting(ready.Add(c.after)); got != c.want {
			t.Errorf("%s GPUs after %s: got starting %t, want %t", c.gpus, c.after, got, c.want)
		}
	}
}
