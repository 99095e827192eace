package minercmd

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/spf13/cobra"

	"github.com/sluice-project/sluice/cmd/sluice/command"
	"github.com/sluice-project/sluice/workload"
)

// PracticeAnswerTime is how long the practice server takes for an answer.
const PracticeAnswerTime = 2 * time.Second

func practiceServeCommand(a *command.App) *cobra.Command {
	var address string
	cmd := &cobra.Command{
		Use: "serve", Short: "Run a mock model server, for trying out services", Args: cobra.NoArgs,
		Long: "Run a mock model server, for trying out services. /answer takes 2 s, /metrics\n" +
			"counts the open answers as \"requests\", and /health says that it is ready.",
		RunE: func(cmd *cobra.Command, _ []string) error {
			listener, err := net.Listen("tcp", address)
			if err != nil {
				return workload.Errorf(workload.Invalid, "--listen: %w", err).Hint("name a free address, such as 127.0.0.1:0")
			}
			fmt.Fprintf(a.Out, "serving http://%s/answer\n", listener.Addr())
			server := &http.Server{Handler: practiceHandler(), ReadHeaderTimeout: 10 * time.Second}
			defer context.AfterFunc(cmd.Context(), func() { server.Close() })()
			if err := server.Serve(listener); !errors.Is(err, http.ErrServerClosed) {
				return err
			}
			return nil
		},
	}
	cmd.Flags().StringVar(&address, "listen", "127.0.0.1:0", "address to listen on; in a service, {host}:{port}")
	return cmd
}

func practiceHandler() http.Handler {
	var open atomic.Int64
	mux := http.NewServeMux()
	mux.HandleFunc("GET /health", func(http.ResponseWriter, *http.Request) {})
	mux.HandleFunc("GET /metrics", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintf(w, "requests %d\n", open.Load()) })
	mux.HandleFunc("GET /answer", func(w http.ResponseWriter, r *http.Request) {
		open.Add(1)
		defer open.Add(-1)
		select {
		case <-r.Context().Done():
		case <-time.After(PracticeAnswerTime):
			fmt.Fprintln(w, "This is a practice answer.")
		}
	})
	return mux
}
