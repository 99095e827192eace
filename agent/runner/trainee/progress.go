package trainee

import (
	"fmt"
	"os"

	"github.com/sluice-project/sluice/workload/checkpoint"
)

// ProgressEnv names the environment variable with the progress file.
const ProgressEnv = "SLUICE_PROGRESS"

func (r *run) openProgress() error {
	name := r.cfg.Getenv(ProgressEnv)
	if name == "" {
		return nil
	}
	f, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		return fmt.Errorf("trainee: progress file: %w", err)
	}
	r.progress = f
	return nil
}

func (r *run) closeProgress() {
	if r.progress != nil {
		r.progress.Close()
	}
}

// report appends one line in a single write, so that a reader never sees two
// lines mixed. f is the checkpoint of the step, if any.
func (r *run) report(loss float64, f file) error {
	if r.progress == nil {
		return nil
	}
	line := checkpoint.Line{Step: r.net.step, Steps: r.cfg.Steps, Loss: &loss, Checkpoint: f.path != "", Path: f.path, Bytes: f.bytes, SHA256: f.sha256}
	if line.Checkpoint {
		line.Parts = 1 // Only rank 0 saves.
	}
	if _, err := r.progress.Write(line.Encode()); err != nil {
		return fmt.Errorf("trainee: progress file: %w", err)
	}
	return nil
}
