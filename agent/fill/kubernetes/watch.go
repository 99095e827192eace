package kubernetes

import (
	"context"
	"encoding/json"
	"maps"
	"math/rand/v2"
	"net/url"
	"strconv"
	"time"

	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/pace"
)

const (
	// watchLife is the least time after which the API server ends a watch. A random part spreads a fleet's lists.
	watchLife = 5 * time.Minute
	// longestPause bounds the back-off after failures.
	longestPause = 16 * time.Second
)

type object interface{ key() string }

// follow publishes the objects that match a field selector at each change, or the reason why they are unknown.
func follow[T object](ctx context.Context, kubeconfig, resource, selector string, publish func(map[string]T, error)) {
	for pause := time.Duration(0); pace.Sleep(ctx, pause); {
		err := listAndWatch(ctx, kubeconfig, resource, selector, publish)
		if err == nil {
			pause = retryPause
			continue
		}
		publish(nil, workload.Errorf(workload.Unavailable, "cannot read the %s of Kubernetes: %w", resource, err).
			Hint("check that the API server runs, and that the agent's account may list and watch %s", resource))
		pause = min(2*pause+retryPause, longestPause)
	}
}

// listAndWatch returns nil when a watch ends, however it does: the next list shows whether the server is gone.
func listAndWatch[T object](ctx context.Context, kubeconfig, resource, selector string, publish func(map[string]T, error)) error {
	api, err := newAPIClient(kubeconfig) // Tokens and certificates rotate.
	if err != nil {
		return err
	}
	defer api.http.CloseIdleConnections()
	life := watchLife + rand.N(watchLife)
	ctx, cancel := context.WithTimeout(ctx, life+apiTimeout)
	defer cancel()

	// The version 0 lets the server answer from its cache, and the watch brings whatever that lacks.
	query := url.Values{"fieldSelector": {selector}, "resourceVersion": {"0"}}
	body, err := api.get(ctx, resource, query)
	if err != nil {
		return err
	}
	defer body.Close()
	var list struct {
		Metadata struct{ ResourceVersion string }
		Items    []T
	}
	if err := json.NewDecoder(body).Decode(&list); err != nil {
		return err
	}
	objects := map[string]T{}
	for _, item := range list.Items {
		objects[item.key()] = item
	}

	query.Set("watch", "true")
	query.Set("resourceVersion", list.Metadata.ResourceVersion)
	query.Set("timeoutSeconds", strconv.Itoa(int(life.Seconds())))
	stream, err := api.get(ctx, resource, query)
	if err != nil {
		return err
	}
	defer stream.Close()
	events := json.NewDecoder(stream)
	for open := true; open; open = applyEvent(events, objects) {
		publish(maps.Clone(objects), nil)
	}
	return nil
}

// applyEvent waits for a change. It returns false at the end of the watch.
func applyEvent[T object](events *json.Decoder, objects map[string]T) bool {
	var event struct {
		Type   string
		Object T
	}
	if events.Decode(&event) != nil {
		return false
	}
	switch event.Type {
	case "ADDED", "MODIFIED":
		objects[event.Object.key()] = event.Object
	case "DELETED":
		delete(objects, event.Object.key())
	}
	return event.Type != "ERROR"
}
