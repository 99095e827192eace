package agent

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/sluice-project/sluice/agent/device"
	"github.com/sluice-project/sluice/agent/device/rate"
	"github.com/sluice-project/sluice/agent/minerapi"
	"github.com/sluice-project/sluice/agent/reconcile"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/mining"
)

// Measurement is one miner on one device, run by itself to see what it does.
type Measurement struct {
	Devices *device.Set
	Device  workload.Device // zero: the machine's own processor
	Order   workload.MineOrder
	Self    string        // path of the program that a command "sluice" means
	WarmUp  time.Duration // left out at the beginning
	Limit   time.Duration // after the warm-up
	// Precision is half the width of the 95 % interval, as a share of the rate,
	// at which it is enough.
	Precision workload.PPM
	Every     time.Duration // between looks; default 1 s
	Out       io.Writer     // the miner's own words
	// Progress is called after each look; may be nil.
	Progress func(workload.Benchmark)
}

// settled is the least span of a measurement: at first a pool still looks for
// the difficulty that suits the miner.
const settled = 10 * time.Second

// Ends of a measurement.
const (
	EndPrecise = "precision" // the interval is as narrow as was asked for
	EndLimit   = "limit"     // the time is over
)

// Measure runs the miner until its rate is known well enough, or its time is
// over. Unavailable: the miner ended by itself, does not tell what it does, or
// no pool accepted anything.
func Measure(ctx context.Context, m Measurement) (e rate.Estimate, end string, err error) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return e, "", err
	}
	port := l.Addr().(*net.TCPAddr).Port
	l.Close()
	var token [16]byte
	if _, err := rand.Read(token[:]); err != nil {
		return e, "", err
	}
	about := meta{Run: reconcile.Run{Mine: &m.Order}, Port: port, Token: hex.EncodeToString(token[:])}
	argv, err := mining.Command(m.Order, mining.Local{Node: "benchmark", DeviceUUID: m.Device.UUID, Slot: max(m.Device.ID.Slot(), 0), APIPort: port, APIToken: about.Token})
	if err != nil {
		return e, "", err
	}
	if argv[0] == "sluice" {
		argv[0] = m.Self
	}
	home, err := os.MkdirTemp("", "sluice-benchmark-")
	if err != nil {
		return e, "", err
	}
	defer os.RemoveAll(home)
	// A stranger's program gets nothing of what its caller has in the environment.
	env := []string{"PATH=" + os.Getenv("PATH"), "HOME=" + home}
	if path := os.Getenv("LD_LIBRARY_PATH"); path != "" { // where the drivers' libraries lie
		env = append(env, "LD_LIBRARY_PATH="+path)
	}
	env = append(env, minerapi.TokenEnv+"="+about.Token, "SLUICE_DEVICE="+string(m.Device.ID), "CUDA_VISIBLE_DEVICES="+m.Device.UUID, "NVIDIA_VISIBLE_DEVICES="+m.Device.UUID)
	if m.Device.ID != "" {
		more, _, err := m.Devices.Equip(m.Device.ID)
		if err != nil {
			return e, "", err
		}
		env = append(env, more...)
		if m.Order.PowerCap > 0 {
			if _, err := m.Devices.SetPowerCap(ctx, m.Device.ID, m.Order.PowerCap); err != nil {
				return e, "", err
			}
			defer m.Devices.SetPowerCap(context.WithoutCancel(ctx), m.Device.ID, 0)
		}
	}
	cmd := exec.Command(argv[0], argv[1:]...)
	cmd.Env, cmd.Stdout, cmd.Stderr = env, m.Out, m.Out
	// A group of its own, so that nothing of it is left; its end comes with ours.
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGTERM}
	if err := cmd.Start(); err != nil {
		return e, "", workload.Errorf(workload.Unavailable, "miner %s: %w", m.Order.Miner, err)
	}
	ended := make(chan error, 1)
	go func() { ended <- cmd.Wait() }()
	e.Key = keyOf(m.Device, m.Order)
	end, err = m.watch(ctx, about, &e, ended)
	if !errors.Is(err, errEnded) {
		stopGroup(cmd.Process.Pid, ended)
	}
	if err == nil && e.Now.Shares == 0 {
		err = workload.Errorf(workload.Unavailable, "no share was accepted in %s", m.Limit).Hint("give more time, or a pool with a lower difficulty; `sluice pool check` tries a pool")
	}
	return e, end, err
}

var errEnded = errors.New("it ended by itself")

// stopGroup ends a miner and what it started.
func stopGroup(pid int, ended <-chan error) {
	_ = unix.Kill(-pid, unix.SIGTERM)
	select {
	case <-ended:
	case <-time.After(10 * time.Second):
	}
	_ = unix.Kill(-pid, unix.SIGKILL)
}

func (m *Measurement) watch(ctx context.Context, about meta, e *rate.Estimate, ended <-chan error) (string, error) {
	every := m.Every
	if every <= 0 {
		every = time.Second
	}
	ticker := time.NewTicker(every)
	defer ticker.Stop()
	var last mining.Stats
	var at, first time.Time
	began := time.Now()
	for {
		select {
		case <-ctx.Done():
			return "", ctx.Err()
		case err := <-ended:
			return "", workload.Errorf(workload.Unavailable, "miner %s: %w: %v", m.Order.Miner, errEnded, err)
		case <-ticker.C:
		}
		now := time.Now()
		if now.Sub(began) > m.WarmUp+m.Limit {
			if first.IsZero() {
				return "", workload.Errorf(workload.Unavailable, "miner %s did not report its accepted work", m.Order.Miner).
					Hint("its statistics must have accepted shares and the hashes they stand for")
			}
			return EndLimit, nil
		}
		stats, err := pollMiner(ctx, about)
		if err != nil || stats.Work < 0 || stats.Accepted < 0 || now.Sub(began) < m.WarmUp {
			continue
		}
		if first.IsZero() || stats.Work < last.Work || stats.Accepted < last.Accepted {
			if first.IsZero() {
				first = now
			}
			last, at = stats, now
			continue
		}
		look := rate.Look{MS: now.Sub(at).Milliseconds(), Work: stats.Work - last.Work, Shares: stats.Accepted - last.Accepted,
			Rejected: max(stats.Rejected-max(last.Rejected, 0), 0), EnergyMJ: -1, At: workload.Instant(now.UnixMilli())}
		if m.Device.ID != "" {
			if s, err := m.Devices.Sample(ctx, m.Device.ID); err == nil && s.Watts >= 0 {
				look.EnergyMJ = s.Watts * look.MS
			}
		}
		last, at = stats, now
		e.Add(look)
		b, ok := e.Benchmark()
		if !ok {
			continue
		}
		if m.Progress != nil {
			m.Progress(b)
		}
		if b.HalfWidth() <= m.Precision && now.Sub(first) >= min(settled, m.Limit/2) {
			return EndPrecise, nil
		}
	}
}

// KeepMeasured enters a figure among those of an agent that does not run now.
// Conflict: an agent does; it measures by itself.
func KeepMeasured(dir string, e rate.Estimate) error {
	if _, err := os.Stat(dir); err != nil {
		return nil // no agent was ever here
	}
	st, err := openStore(dir)
	if err != nil {
		return err
	}
	defer st.close()
	list, err := LoadBenchmarks(dir)
	if err != nil {
		return err
	}
	kept := []*rate.Estimate{&e}
	for _, o := range list {
		if o.Key == e.Key && o.Now.Weight >= e.Now.Weight {
			return nil // the agent knows it better
		}
		if o.Key != e.Key {
			kept = append(kept, o)
		}
	}
	return SaveBenchmarks(dir, kept)
}

// AgentRuns reports whether an agent uses a data directory.
func AgentRuns(dir string) bool {
	if _, err := os.Stat(filepath.Join(dir, "lock")); err != nil {
		return false
	}
	st, err := openStore(dir)
	if err != nil {
		return workload.KindOf(err) == workload.Conflict
	}
	st.close()
	return false
}
