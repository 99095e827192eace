package cli

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"time"

	"github.com/sluice-project/sluice/proto/client"
)

// DefaultTimeout is the longest wait for one answer.
const DefaultTimeout = 10 * time.Second

// Remote holds the flags that say how to reach the servers.
type Remote struct {
	client.Settings
	Timeout time.Duration
}

// Dial makes the client of a command line. Notices go to terminal, unless it is nil.
func (r Remote) Dial(env func(string) string, version string, terminal io.Writer) (*client.Client, error) {
	if r.Timeout <= 0 {
		return nil, Usagef("--timeout must be more than 0")
	}
	config, err := r.Resolve(env)
	if err != nil {
		return nil, Misconfigured(err)
	}
	config.CommandLine, config.Timeout, config.Wait, config.UserAgent = true, r.Timeout, r.Timeout, "sluice/"+version
	if terminal != nil {
		config.Notice = func(text string) { fmt.Fprintln(terminal, Clean(text)) }
	}
	c, err := client.Dial(config)
	if err != nil {
		return nil, &Exit{Code: ExitFailed, Err: err}
	}
	return c, nil
}

// Misconfigured gives an error of client.Settings its exit code: a wrong value is a usage error, and
// an unreadable file is a failure.
func Misconfigured(err error) error {
	if unread := new(*fs.PathError); errors.As(err, unread) {
		return &Exit{Code: ExitFailed, Err: err}
	}
	return &Exit{Code: ExitUsage, Err: err}
}
