package part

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

// Meta is what is stored with a run.
type Meta struct {
	Run   reconcile.Run `json:"run"`
	Port  int           `json:"port,omitempty"` // of the miner's API
	Token string        `json:"token,omitempty"`
	// FilesLost says why a job has started without its earlier files.
	FilesLost string `json:"files_lost,omitempty"`
	// Watch is set under Course.WatchFiles.
	Watch *runner.FileWatch `json:"watch,omitempty"`
}

func DecodeMeta(data json.RawMessage) (Meta, error) {
	var m Meta
	err := json.Unmarshal(data, &m)
	if err == nil && (m.Run.ID == "" || len(m.Run.Devices) == 0 || len(m.Run.Epochs) != len(m.Run.Devices)) {
		err = errors.New("incomplete")
	}
	return m, err
}

// ReadMeta returns what is stored with the run in a directory.
func ReadMeta(dir string) (Meta, error) {
	var spec shim.Spec
	if err := shim.ReadJSON(dir, shim.SpecFile, &spec); err != nil {
		return Meta{}, err
	}
	return DecodeMeta(spec.Meta)
}

// Command is the command line of a miner, as its order and this run's own
// figures make it.
func (m Meta) Command(local mining.Local) ([]string, error) {
	local.APIPort, local.APIToken, local.Endpoint = m.Port, m.Token, m.Run.Pool
	local.Seat.Address = cmp.Or(m.Run.Address, local.Seat.Address)
	return mining.Command(*m.Run.Mine, local)
}

// steering is how a Miner document names the work that the agent's pilot does: it is this
// program's own, and a hall has a thousand of it. A document that pins the program gets
// the pinned one, in a process of its own.
var steering = []string{"sluice", "agent", "steer"}

// Steers reports whether a run is such work.
func Steers(run reconcile.Run) bool {
	return run.Mine != nil && run.Mine.SHA256 == "" && len(run.Mine.Command) > 2 && slices.Equal(run.Mine.Command[:3], steering)
}

// Lends reports whether a run is a replica that lends its node.
func Lends(run reconcile.Run) bool { return run.Train != nil && run.Train.Spec.Lending() != nil }

// ReliefFile returns the path for device.EnvRelief. A separate process sees only its working directory.
func ReliefFile(runDir string, run reconcile.Run) string {
	if Steers(run) {
		return filepath.Join(runDir, "relieved")
	}
	return filepath.Join(runDir, "work", "relieved")
}

func CreateReliefFile(runDir string, run reconcile.Run) error {
	f, err := os.OpenFile(ReliefFile(runDir, run), os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o644)
	if err != nil {
		return err
	}
	return f.Close()
}

// WithoutPassword masks the pool's password in a text that viewers may read.
func WithoutPassword(text string, order *workload.MineOrder) string {
	if order == nil || len(order.Password) <= len(mining.DefaultPassword) {
		return text
	}
	return strings.ReplaceAll(text, order.Password, workload.Masked)
}

// PowerCap returns the watts to which a run's order limits each device, or 0.
func PowerCap(run reconcile.Run) int64 {
	switch {
	case run.Mine != nil:
		return run.Mine.PowerCap
	case run.Train != nil:
		return run.Train.PowerCap
	}
	return 0
}
