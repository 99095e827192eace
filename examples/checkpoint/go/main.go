// The checkpoint protocol in Go. With nothing but the standard library it
// counts to COUNT_TO, saves when it is told to, and goes on where it was. Copy what you
// need.
package main

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// line is what a job says; it is appended to SLUICE_PROGRESS in one write.
type line struct {
	Step       int64   `json:"step"`
	Steps      int64   `json:"steps,omitempty"`
	Loss       float64 `json:"loss,omitempty"`
	Checkpoint bool    `json:"checkpoint,omitempty"`
	Path       string  `json:"path,omitempty"` // below SLUICE_CHECKPOINT_DIR
	Bytes      int64   `json:"bytes,omitempty"`
	SHA256     string  `json:"sha256,omitempty"`
}

// order is what a job is told, one a line, in SLUICE_ORDERS.
type order struct {
	Order string `json:"order"` // prepare | acknowledged | refused | release
	Step  int64  `json:"step"`
	Why   string `json:"why"`
}

func say(l line) error {
	f, err := os.OpenFile(os.Getenv("SLUICE_PROGRESS"), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o644)
	if err != nil {
		return err
	}
	defer f.Close()
	data, err := json.Marshal(l)
	if err == nil {
		_, err = f.Write(append(data, '\n'))
	}
	return err
}

// save writes the state so that after a crash all of it is there or none, and
// then tells of it.
func save(step int64, state []byte) error {
	dir, name := os.Getenv("SLUICE_CHECKPOINT_DIR"), fmt.Sprintf("step-%d.txt", step)
	tmp := filepath.Join(dir, "."+name)
	if err := os.WriteFile(tmp, state, 0o600); err != nil {
		return err
	}
	if err := os.Rename(tmp, filepath.Join(dir, name)); err != nil {
		return err
	}
	return say(line{Step: step, Checkpoint: true, Path: name, Bytes: int64(len(state)), SHA256: fmt.Sprintf("%x", sha256.Sum256(state))})
}

// acknowledged waits for the answer to save. A job need not: it is not killed
// before its deadline.
func acknowledged(step int64) bool {
	for range 500 {
		data, _ := os.ReadFile(os.Getenv("SLUICE_ORDERS"))
		for text := range strings.Lines(string(data)) {
			var o order
			if json.Unmarshal([]byte(text), &o) == nil && o.Step == step && o.Order == "acknowledged" {
				return true
			}
		}
		time.Sleep(20 * time.Millisecond)
	}
	return false
}

func main() {
	leave := make(chan os.Signal, 1)
	signal.Notify(leave, syscall.SIGTERM, syscall.SIGUSR1)
	var step int64
	if from := os.Getenv("SLUICE_RESUME_PATH"); from != "" {
		data, err := os.ReadFile(from)
		if err == nil {
			step, err = strconv.ParseInt(strings.TrimSpace(string(data)), 10, 64)
		}
		if err != nil {
			fmt.Println(err)
			os.Exit(1)
		}
	}
	fmt.Println("starts at step", step)
	goal, err := strconv.ParseInt(os.Getenv("COUNT_TO"), 10, 64)
	if err != nil {
		goal = 1000
	}
	told := false
	for step < goal && !told {
		select {
		case <-leave:
			told = true
		case <-time.After(20 * time.Millisecond):
			step++
			say(line{Step: step, Steps: goal, Loss: 1 / float64(step)})
		}
	}
	if err := save(step, fmt.Appendf(nil, "%d\n", step)); err != nil {
		fmt.Println(err)
		os.Exit(1)
	}
	if acknowledged(step) {
		fmt.Printf("saved step %d: True\n", step)
	}
	if step < goal {
		os.Exit(75)
	}
}
