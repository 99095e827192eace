package access

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/sluice-project/sluice/agent/parts/part"
	"github.com/sluice-project/sluice/agent/reconcile"
	"github.com/sluice-project/sluice/agent/runner/shim"
	pb "github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/mining"
	"github.com/sluice-project/sluice/workload/pace"
)

const (
	// MinerLogsDir holds the logs of ended miners, below the data directory.
	MinerLogsDir = "miner-logs"
	// KeptMinerLogs is how many ended runs of a device keep their log.
	KeptMinerLogs = 2
)

// minerRun is a run's directory name, and its number among the node's starts.
type minerRun struct {
	id     string
	number int64
}

// MinerRuns lists the runs of a device in some directories, the oldest first.
func MinerRuns(device workload.DeviceID, dirs ...string) (runs []minerRun) {
	for _, dir := range dirs {
		entries, _ := os.ReadDir(dir) // A missing directory has no runs.
		for _, e := range entries {
			var slot, epoch, number int64
			if _, err := fmt.Sscanf(e.Name(), "m%d-e%d-s%d", &slot, &epoch, &number); err != nil || slot != int64(device.Slot()) {
				continue
			}
			if parts, _ := shim.LogParts(filepath.Join(dir, e.Name())); len(parts) > 0 {
				runs = append(runs, minerRun{e.Name(), number})
			}
		}
	}
	slices.SortFunc(runs, func(a, b minerRun) int { return cmp.Compare(a.number, b.number) })
	return slices.Compact(runs)
}

// KeepMinerLog saves the log of an ended run, whose directory is about to go. It runs outside the loop.
func (srv *Server) KeepMinerLog(run reconcile.Run) {
	if run.Mine == nil || mining.ControlsDevice(*run.Mine) {
		return
	}
	kept := filepath.Join(srv.DataDir, MinerLogsDir)
	if err := linkLog(srv.Runner.Dir(string(run.ID)), filepath.Join(kept, string(run.ID))); err != nil {
		srv.Log.Warn("the miner's log is not kept", "run", run.ID, "error", err)
	}
	runs := MinerRuns(run.Devices[0], kept)
	for _, old := range runs[:max(len(runs)-KeptMinerLogs, 0)] {
		os.RemoveAll(filepath.Join(kept, old.id))
	}
}

// linkLog links a run's log into a new directory. The spec, which names the secrets, comes last and marks it as whole.
func linkLog(from, to string) error {
	parts, err := shim.LogParts(from)
	if err != nil || len(parts) == 0 {
		return err
	}
	if err := os.MkdirAll(to, 0o700); err != nil {
		return err
	}
	for _, part := range append(parts, shim.LogPart{Path: filepath.Join(from, shim.SpecFile)}) {
		if err := os.Link(part.Path, filepath.Join(to, filepath.Base(part.Path))); err != nil && !os.IsExist(err) {
			return err
		}
	}
	return nil
}

// sendMinerLog answers a request for a miner's log. A reader that follows waits for the run.
func (srv *Server) sendMinerLog(ctx context.Context, s *part.Session, r *pb.LogRequest) {
	live, kept := filepath.Dir(srv.Runner.Dir("x")), filepath.Join(srv.DataDir, MinerLogsDir)
	for {
		runs := MinerRuns(workload.DeviceID(r.GetDevice()), live, kept)
		switch i := chooseMinerRun(runs, r); {
		case i >= 0:
			if r.GetRun() != 0 && r.GetRun() != runs[i].number {
				r.Offset = 0 // It was another run's.
			}
			log := minerLog{live: filepath.Join(live, runs[i].id), kept: filepath.Join(kept, runs[i].id), number: runs[i].number}
			stream(ctx, s, r, log.read)
		case r.GetFollow():
			if pace.Sleep(ctx, 5*followEvery) {
				continue
			}
		case len(runs) > 0:
			refuseLog(ctx, s, r, fmt.Sprintf("%s has no log of that run of its miner", r.GetDevice()))
		default:
			refuseLog(ctx, s, r, fmt.Sprintf("%s runs no miner, and has no log of an earlier one", r.GetDevice()))
		}
		return
	}
}

// chooseMinerRun returns the position of the requested run, which is negative if there is none.
func chooseMinerRun(runs []minerRun, r *pb.LogRequest) int {
	switch {
	case r.GetRun() > 0:
		return slices.IndexFunc(runs, func(run minerRun) bool { return run.number >= r.GetRun() })
	case r.GetPrevious():
		return len(runs) - 2
	}
	return len(runs) - 1
}

// minerLog is one run's log, which moves from live to kept when the run ends.
type minerLog struct {
	live, kept string
	number     int64
}

// read is a logReader. It looks for the kept log afterwards, as the live one may go during the read.
func (l minerLog) read(offset int64, buf []byte) (*pb.LogChunk, error) {
	c := &pb.LogChunk{Run: l.number}
	var err error
	c.Data, c.Offset, err = readMinerLog(l.live, offset, buf)
	if _, missing := os.Stat(filepath.Join(l.kept, shim.SpecFile)); missing == nil {
		c.RunEnded = true
		c.Data, c.Offset, err = readMinerLog(l.kept, offset, buf)
	}
	return c, err
}

// readMinerLog masks the secrets of the run's own order, which the policy may have replaced since.
func readMinerLog(dir string, offset int64, buf []byte) ([]byte, int64, error) {
	var spec shim.Spec
	if err := shim.ReadJSON(dir, shim.SpecFile, &spec); err != nil {
		return nil, offset, err
	}
	m, err := part.DecodeMeta(spec.Meta)
	if err != nil {
		return nil, offset, err
	}
	secrets := []string{m.Token}
	if order := m.Run.Mine; order != nil && len(order.Password) > len(mining.DefaultPassword) {
		secrets = append(secrets, order.Password)
	}
	return readMasked(dir, offset, buf, secrets)
}
