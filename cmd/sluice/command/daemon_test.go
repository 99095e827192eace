package command

import (
	"bufio"
	"io"
	"log/slog"
	"os"
	"strings"
	"syscall"
	"testing"
)

func TestADaemonSurvivesHangup(t *testing.T) {
	logged, log := io.Pipe()
	defer logged.Close()
	SurviveHangup(t.Context(), slog.New(slog.NewTextHandler(log, nil)))
	if err := syscall.Kill(os.Getpid(), syscall.SIGHUP); err != nil {
		t.Fatal(err)
	}
	if line, err := bufio.NewReader(logged).ReadString('\n'); !strings.Contains(line, "SIGHUP") {
		t.Errorf("got the log %q and %v, want a line about SIGHUP", line, err)
	}
}
