package kubernetes

import (
	"cmp"
	"context"
	"path/filepath"
	"regexp"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/status"
	podresources "k8s.io/kubelet/pkg/apis/podresources/v1"

	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/pace"
)

// listing is what the kubelet says about one pod.
type listing struct {
	containers []string
	gpus       []string
	claims     int // It counts the claims of dynamic resource allocation, for any device.
}

// listings has the key podKey.
type listings map[string]listing

// gpuUUID matches the UUID of a GPU or a MIG instance.
var gpuUUID = regexp.MustCompile(`\b(GPU|MIG)-[0-9A-Za-z-]+`)

// askKubelet reads the PodResources API. It repeats a failed call, because all clients share one rate limit.
func askKubelet(ctx context.Context, dir string, patience time.Duration) (listings, error) {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	socket := filepath.Join(dir, "pod-resources", "kubelet.sock")
	var first error
	for {
		listed, err := listPods(ctx, socket)
		if err == nil {
			return listed, nil
		}
		first = cmp.Or(first, err)
		if !pace.Sleep(ctx, pendingPoll) {
			return nil, workload.Errorf(workload.Unavailable, "the kubelet does not answer at %s: %s", socket, status.Convert(first).Message()).
				Hint("start the kubelet, or give its --root-dir as --kubelet-dir (kubeletDir in the chart)")
		}
	}
}

// listPods connects anew for each call, so that no back-off follows a restart of the kubelet.
func listPods(ctx context.Context, socket string) (listings, error) {
	conn, err := grpc.NewClient("unix:"+socket, grpc.WithTransportCredentials(insecure.NewCredentials()))
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	answer, err := podresources.NewPodResourcesListerClient(conn).List(ctx, &podresources.ListPodResourcesRequest{})
	listed := listings{}
	for _, p := range answer.GetPodResources() {
		key := podKey(p.Namespace, p.Name)
		listed[key] = listed[key].with(p) // A pod's successor may have its name.
	}
	return listed, err
}

func (l listing) with(p *podresources.PodResources) listing {
	claims := map[string]bool{}
	for _, c := range p.Containers {
		l.containers = append(l.containers, c.Name)
		for _, devices := range c.Devices {
			for _, id := range devices.DeviceIds {
				if isGPUResource(devices.ResourceName) || gpuUUID.MatchString(id) {
					l.gpus = append(l.gpus, id)
				}
			}
		}
		for _, claim := range c.DynamicResources {
			claims[claim.ClaimName] = true
			for _, device := range claim.ClaimResources {
				if device.DriverName == "" || isGPUResource(device.DriverName) {
					l.gpus = append(l.gpus, "claim "+claim.ClaimName) // Only the driver knows which GPU that is.
				}
			}
		}
	}
	l.claims += len(claims)
	return l
}
