package agent

import (
	"cmp"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/agent/reconcile"
	"github.com/sluice-project/sluice/agent/runner"
	"github.com/sluice-project/sluice/agent/runner/shim"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/mining"
)

// meta is what is stored with a run.
type meta struct {
	Run   reconcile.Run `json:"run"`
	Port  int           `json:"port,omitempty"` // of the miner's API
	Token string        `json:"token,omitempty"`
	// FilesLost says why a job has started without its earlier files.
	FilesLost string `json:"files_lost,omitempty"`
	// Watch is set under Course.WatchFiles.
	Watch *runner.FileWatch `json:"watch,omitempty"`
}

func decodeMeta(data json.RawMessage) (meta, error) {
	var m meta
	err := json.Unmarshal(data, &m)
	if err == nil && (m.Run.ID == "" || len(m.Run.Devices) == 0 || len(m.Run.Epochs) != len(m.Run.Devices)) {
		err = errors.New("incomplete")
	}
	return m, err
}

// readMeta returns what is stored with the run in a directory.
func readMeta(dir string) (meta, error) {
	var spec shim.Spec
	if err := shim.ReadJSON(dir, shim.SpecFile, &spec); err != nil {
		return meta{}, err
	}
	return decodeMeta(spec.Meta)
}

// command is the command line of a miner, as its order and this run's own
// figures make it.
func (m meta) command(local mining.Local) ([]string, error) {
	local.APIPort, local.APIToken, local.Endpoint = m.Port, m.Token, m.Run.Pool
	local.Seat.Address = cmp.Or(m.Run.Address, local.Seat.Address)
	return mining.Command(*m.Run.Mine, local)
}

// steering is how a Miner document names the work that the agent's pilot does: it is this
// program's own, and a hall has a thousand of it. A document that pins the program gets
// the pinned one, in a process of its own.
var steering = []string{"sluice", "agent", "steer"}

// steers reports whether a run is such work.
func steers(run reconcile.Run) bool {
	return run.Mine != nil && run.Mine.SHA256 == "" && len(run.Mine.Command) > 2 && slices.Equal(run.Mine.Command[:3], steering)
}

func lends(run reconcile.Run) bool { return run.Train != nil && run.Train.Spec.Lending() != nil }

// reliefFile returns the path for device.EnvRelief. A separate process sees only its working directory.
func reliefFile(runDir string, run reconcile.Run) string {
	if steers(run) {
		return filepath.Join(runDir, "relieved")
	}
	return filepath.Join(runDir, "work", "relieved")
}

func createReliefFile(runDir string, run reconcile.Run) error {
	f, err := os.OpenFile(reliefFile(runDir, run), os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o644)
	if err != nil {
		return err
	}
	return f.Close()
}

// withoutPassword masks the pool's password in a text that viewers may read.
func withoutPassword(text string, order *workload.MineOrder) string {
	if order == nil || len(order.Password) <= len(mining.DefaultPassword) {
		return text
	}
	return strings.ReplaceAll(text, order.Password, workload.Masked)
}
