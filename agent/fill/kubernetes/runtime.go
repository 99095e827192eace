package kubernetes

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net"
	"sync"
	"time"

	"github.com/containerd/nri/pkg/stub"

	"github.com/sluice-project/sluice/agent/fill"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/pace"
)

// registerLimit bounds the registration. The library waits forever for a runtime that ends halfway through it.
const registerLimit = 15 * time.Second

// hookState is the state of the connection to the container runtime.
type hookState struct {
	connected bool
	expected  bool  // The runtime has shown that it has NRI.
	err       error // It is nil before the first attempt has ended.
}

// verdict returns a fault if mining must stop for want of the hook, and a warning if it goes on without one.
func (h hookState) verdict(c Config) (fault, warning error) {
	const enable = "enable NRI in the container runtime: docs/fleet/kubernetes.md#without-nri"
	switch {
	case h.connected:
		return nil, nil
	case h.err == nil:
		return workload.Errorf(workload.Unavailable, "NRI has not answered yet"), nil
	case h.expected:
		return workload.Errorf(workload.Unavailable, "NRI does not answer at %s: %w", c.NRISocket, h.err).
			Hint("start the container runtime; if you turned NRI off, remove that socket and restart the agent"), nil
	case c.NRIRequired:
		return workload.Errorf(workload.Unavailable, "there is no NRI at %s", c.NRISocket).Hint(enable), nil
	}
	return nil, workload.Errorf(workload.Unavailable, "there is no NRI at %s, so a pod may start before its miner has left", c.NRISocket).Hint(enable)
}

// serveHook keeps the hook connected until the context ends.
func (s *Source) serveHook(ctx context.Context, host fill.Host) {
	for again := true; again; again = pace.Sleep(ctx, retryPause) {
		err := s.connectHook(ctx, host)
		s.update(func() { s.hook = hookState{err: err, expected: s.hook.expected || !errors.Is(err, fs.ErrNotExist)} })
	}
}

// connectHook serves one connection, and returns why it ended.
func (s *Source) connectHook(ctx context.Context, host fill.Host) error {
	conn, err := new(net.Dialer).DialContext(ctx, "unix", s.config.NRISocket)
	if err != nil {
		return err
	}
	defer conn.Close()
	ctx, end := context.WithCancelCause(ctx)
	defer end(nil)
	ready := make(chan struct{})
	h := &hook{source: s, host: host, synchronized: sync.OnceFunc(func() { close(ready) })}
	plugin, err := stub.New(h, stub.WithConnection(conn), stub.WithLogger(debugLog{s.config.Log}),
		stub.WithPluginName("sluice"), stub.WithPluginIdx("90"),
		stub.WithOnClose(func() { end(errors.New("the runtime has closed the connection")) }))
	if err != nil {
		return err
	}
	go func() {
		// Only the closed connection may end a call. The runtime forgives that, but no answer with an error.
		if err := plugin.Start(context.WithoutCancel(ctx)); err != nil {
			end(err)
		}
	}()
	select {
	case <-ready:
		s.config.Log.Info("the container runtime's hook is connected")
		s.update(func() { s.hook = hookState{connected: true, expected: true} })
		<-ctx.Done()
	case <-time.After(registerLimit):
		end(errors.New("the runtime has not registered the plugin"))
	case <-ctx.Done():
	}
	return context.Cause(ctx)
}

// debugLog takes the library's messages, which repeat at each connection.
type debugLog struct{ log *slog.Logger }

func (l debugLog) Debugf(ctx context.Context, format string, args ...any) {
	l.log.DebugContext(ctx, "NRI", "message", fmt.Sprintf(format, args...))
}

func (l debugLog) Infof(ctx context.Context, f string, args ...any)  { l.Debugf(ctx, f, args...) }
func (l debugLog) Warnf(ctx context.Context, f string, args ...any)  { l.Debugf(ctx, f, args...) }
func (l debugLog) Errorf(ctx context.Context, f string, args ...any) { l.Debugf(ctx, f, args...) }
