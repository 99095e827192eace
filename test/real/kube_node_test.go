//go:build real

package real

import (
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	deviceplugin "k8s.io/kubelet/pkg/apis/deviceplugin/v1beta1"

	"github.com/sluice-project/sluice/agent/device/devicetest/nvmlfake"
)

// kubeNode has its own mounts, so that containerd, the kubelet and the driver lie at their usual paths.
type kubeNode struct {
	*home
	name, dir           string
	holder              *process
	containerd, kubelet *process
	gpus                []string
	nvml                *nvmlfake.Script
}

// kubeNodeScript takes the node's name, its folder and the miners' folder. Privileged pods get only the devices named here.
const kubeNodeScript = `set -eu
busybox hostname "$1"
cd "$2"
mkdir -p dev kubelet/device-plugins
mount -t tmpfs -o mode=755 tmpfs dev
cp -a /dev/null /dev/zero /dev/full /dev/random /dev/urandom /dev/tty /dev/kmsg dev
mount --bind dev /dev
for dir in /run /opt /var/log /var/lib/kubelet /var/lib/containerd /var/lib/volume /var/lib/sluice; do mount --mkdir -t tmpfs -o mode=755 tmpfs $dir; done
mount --bind --mkdir kubelet/device-plugins /var/lib/kubelet/device-plugins
mount --bind --mkdir "$3" /opt/miners
mount --make-rshared /
touch booted
exec sleep infinity`

const nriContainerdConf = `version = 2
disabled_plugins = ["io.containerd.internal.v1.opt", "io.containerd.internal.v1.tracing", "io.containerd.tracing.processor.v1.otlp",
  "io.containerd.snapshotter.v1.aufs"]
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "` + kubeImage + `"
restrict_oom_score_adj = true
disable_cgroup = true
disable_apparmor = true
[plugins."io.containerd.nri.v1.nri"]
disable = false
`

// minersDir holds the program of testdata/fill/gpu.c and its files. Every node has it at /opt/miners.
func minersDir(h *home) string { return filepath.Join(h.work, "miners") }

func bootKubeNode(h *home, index, gpus int, images ...string) *kubeNode {
	n := &kubeNode{home: h, name: fmt.Sprintf("gpu%d.test", index), nvml: nvmlfake.NewScript(h.t)}
	n.dir = filepath.Dir(h.write(n.name+"/containerd.toml", nriContainerdConf))
	h.write(n.name+"/kubelet.yaml", fmt.Sprintf(kubeletConf, "containerd", 10250+index)+
		"clusterDNS: ["+machineAddress+"]\nauthentication: {anonymous: {enabled: true}}\nauthorization: {mode: AlwaysAllow}\n")
	for i := range gpus {
		n.gpus = append(n.gpus, fmt.Sprintf("GPU-%d%d", index, i))
		h.write("miners/"+n.gpus[i], "")
	}
	n.holder = h.start(n.name, "unshare", "--mount", "--uts", "sh", "-c", kubeNodeScript, "sh", n.name, n.dir, minersDir(h))
	h.succeeds(n.name+" boots", "test", "-e", n.dir+"/booted")
	n.startContainerd()
	for _, image := range images {
		n.importImage(image)
	}
	n.startKubelet()
	h.t.Cleanup(n.powerOff)
	n.prepareDriver()
	return n
}

func (n *kubeNode) importImage(archive string) {
	n.succeeds("containerd has "+archive, "nsenter", n.enter("ctr -n k8s.io images import --base-name "+sluiceImage+" "+archive)...)
}

// powerOff kills the kubelet and all containers. Only runc removes the cgroups of its containers.
func (n *kubeNode) powerOff() {
	n.kubelet.Process.Kill()
	n.try("nsenter", n.enter(`r="runc --root /run/containerd/runc/k8s.io"; for id in $($r list -q); do $r delete --force $id; done`)...)
}

func (n *kubeNode) enter(script string) []string {
	return []string{"--target", fmt.Sprint(n.holder.Process.Pid), "--mount", "--uts", "sh", "-ec", "PATH=/usr/sbin:$PATH; cd " + n.dir + "; " + script}
}

func (n *kubeNode) shell(script string) string {
	n.t.Helper()
	return n.run("nsenter", n.enter(script)...)
}

func (n *kubeNode) startContainerd() {
	n.containerd = n.start("containerd-"+n.name, "nsenter", n.enter("exec containerd --config containerd.toml")...)
}

func (n *kubeNode) startKubelet() {
	const flags = "--kubeconfig=$KUBECONFIG --config=kubelet.yaml --node-labels=nvidia.com/gpu.present=true --node-ip=" + machineAddress
	n.kubelet = n.start("kubelet-"+n.name, "nsenter", n.enter("exec kubelet "+flags)...)
}

// repeat calls a function until the test ends.
func (h *home) repeat(step func()) {
	var wg sync.WaitGroup
	wg.Go(func() {
		for ; h.t.Context().Err() == nil; time.Sleep(100 * time.Millisecond) {
			step()
		}
	})
	h.t.Cleanup(wg.Wait)
}

// unusedMajor is reserved for experiments, so that the device nodes lead to no real driver.
const unusedMajor = 60

// prepareDriver writes the files of the GPU Operator's driver, and keeps NVML's lists of processes true. As with the real
// one, the device nodes lie below the driver's root, the node's /dev has none, and there is no nvidia-modprobe.
func (n *kubeNode) prepareDriver() {
	minors := map[string]int{"nvidiactl": 255, "nvidia-uvm": 254}
	for i := range n.gpus {
		minors[fmt.Sprint("nvidia", i)] = i
	}
	for name, minor := range minors {
		n.shell(fmt.Sprintf("mkdir -p driver/dev; mknod -m 666 driver/dev/%s c %d %d", name, unusedMajor, minor))
	}
	libraries := filepath.Dir(n.write(n.name+"/driver/usr/lib64/libc.so.6", "the C library of another distribution"))
	library, err := nvmlfake.Build(libraries)
	check(n.t, err)
	check(n.t, os.Symlink(filepath.Base(library), libraries+"/libcuda.so.1"))
	n.nvml.Path = n.dir + "/driver/script"
	shown := ""
	n.repeat(func() {
		var cards []nvmlfake.GPU
		for i, uuid := range n.gpus {
			pids := strings.Trim(n.user(uuid, minerByte)+","+n.user(uuid, podByte), ",")
			cards = append(cards, nvmlfake.New(uuid, i).With("pids", pids, "graphics_pids", "", "memory_used", "0"))
		}
		if text := fmt.Sprint(cards); text != shown {
			shown = text
			n.nvml.Set(nil, cards...)
		}
	})
}

func (n *kubeNode) loadDriver() { n.shell("mount --bind --mkdir driver /run/nvidia/driver") }

// unloadDriver waits until no process uses the driver's files.
func (n *kubeNode) unloadDriver() {
	n.succeeds("the driver is unused", "nsenter", n.enter("umount /run/nvidia/driver")...)
}

// These bytes of a GPU's file are locked by its users.
const (
	minerByte = iota
	podByte
)

// user returns the id of the process that has locked a byte of a GPU, or "".
func (n *kubeNode) user(uuid string, offset int64) string {
	lock := syscall.Flock_t{Type: syscall.F_WRLCK, Start: offset, Len: 1}
	f, err := os.Open(filepath.Join(minersDir(n.home), uuid))
	if err == nil {
		defer f.Close()
		err = syscall.FcntlFlock(f.Fd(), syscall.F_GETLK, &lock)
	}
	if err != nil {
		n.t.Error(err)
	}
	if lock.Type == syscall.F_UNLCK {
		return ""
	}
	return fmt.Sprint(lock.Pid)
}

func (n *kubeNode) miners() (pids []string) {
	for _, uuid := range n.gpus {
		if pid := n.user(uuid, minerByte); pid != "" {
			pids = append(pids, pid)
		}
	}
	return pids
}

func (n *kubeNode) awaitMiners(want int) {
	n.t.Helper()
	n.until(fmt.Sprint(want, " GPUs of ", n.name, " mine"), func() (bool, string) {
		got := len(n.miners())
		return got == want, fmt.Sprint(got)
	})
}

// awaitWallet waits until so many miners run, and all were started with a wallet's address.
func (n *kubeNode) awaitWallet(address string, miners int) {
	n.t.Helper()
	want := slices.Repeat([]string{address}, miners)
	n.until(fmt.Sprint("the miners of ", n.name, " pay ", want), func() (bool, string) {
		var got []string
		for _, pid := range n.miners() {
			id, _ := strconv.Atoi(pid)
			args := commandLine(id)
			got = append(got, args[len(args)-1])
		}
		return slices.Equal(got, want), fmt.Sprint(got)
	})
}

// defaultLimit is the power limit of the scripted cards, in mW.
const defaultLimit = "320000"

// loweredLimits counts the GPUs whose power limit is not the default.
func (n *kubeNode) loweredLimits() (count int) {
	for _, uuid := range n.gpus {
		if limit := n.nvml.Limit(uuid); limit != "" && limit != defaultLimit {
			count++
		}
	}
	return count
}

// gpuPlugin offers GPUs as NVIDIA's device plugin does by default.
type gpuPlugin struct {
	deviceplugin.UnimplementedDevicePluginServer
	ids []string
}

func (gpuPlugin) GetDevicePluginOptions(context.Context, *deviceplugin.Empty) (*deviceplugin.DevicePluginOptions, error) {
	return &deviceplugin.DevicePluginOptions{}, nil
}

func (p gpuPlugin) ListAndWatch(_ *deviceplugin.Empty, stream deviceplugin.DevicePlugin_ListAndWatchServer) error {
	var list deviceplugin.ListAndWatchResponse
	for _, id := range p.ids {
		list.Devices = append(list.Devices, &deviceplugin.Device{ID: id, Health: deviceplugin.Healthy})
	}
	err := stream.Send(&list)
	<-stream.Context().Done()
	return err
}

func (gpuPlugin) Allocate(_ context.Context, r *deviceplugin.AllocateRequest) (*deviceplugin.AllocateResponse, error) {
	var answer deviceplugin.AllocateResponse
	for _, container := range r.ContainerRequests {
		var uuids []string
		for _, id := range container.DevicesIds {
			uuid, _, _ := strings.Cut(id, "::")
			uuids = append(uuids, uuid)
		}
		env := map[string]string{"NVIDIA_VISIBLE_DEVICES": strings.Join(uuids, ",")}
		answer.ContainerResponses = append(answer.ContainerResponses, &deviceplugin.ContainerAllocateResponse{Envs: env})
	}
	return &answer, nil
}

// offer runs a device plugin for nvidia.com/KIND. It registers again when a new kubelet has removed its socket.
func (n *kubeNode) offer(kind string, ids ...string) {
	server := grpc.NewServer()
	n.t.Cleanup(server.Stop)
	deviceplugin.RegisterDevicePluginServer(server, gpuPlugin{ids: ids})
	dir := n.dir + "/kubelet/device-plugins/"
	request := &deviceplugin.RegisterRequest{Version: deviceplugin.Version, Endpoint: kind, ResourceName: "nvidia.com/" + kind}
	registered := false
	n.repeat(func() {
		if listener, err := net.Listen("unix", dir+kind); err == nil {
			registered = false
			go server.Serve(listener)
		}
		if registered {
			return
		}
		if conn, err := grpc.NewClient("unix:"+dir+"kubelet.sock", grpc.WithTransportCredentials(insecure.NewCredentials())); err == nil {
			_, err = deviceplugin.NewRegistrationClient(conn).Register(n.t.Context(), request)
			registered = err == nil
			conn.Close()
		}
	})
	n.until(n.name+" offers its GPUs", func() (bool, string) {
		out, stderr, _ := n.try("kubectl", "get", "node", n.name, "-o", "jsonpath={.status.allocatable}")
		return strings.Contains(out, fmt.Sprintf(`%q:"%d"`, request.ResourceName, len(ids))), out + stderr
	})
}
