package minercmd

import (
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"github.com/sluice-project/sluice/agent/mining/minerapi"
	"github.com/sluice-project/sluice/agent/mining/stratum/practice"
	"github.com/sluice-project/sluice/agent/runner/trainee"
	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/cmd/sluice/command"
	"github.com/sluice-project/sluice/workload"
)

// PracticePoolAddr is where a practice pool listens, and where the example policy
// looks for it.
const PracticePoolAddr = "127.0.0.1:3333"

// PracticeCommand returns the command `sluice practice`, which runs small real workloads for trying
// Sluice out: a pool that verifies shares, a miner that finds them, a training job and a server.
func PracticeCommand(a *command.App) *cobra.Command {
	cmd := &cobra.Command{Use: "practice", Short: "Run a practice pool, miner, job or server on this machine"}
	cmd.AddCommand(practicePoolCommand(a), practiceMinerCommand(a), practiceTrainCommand(a), practiceServeCommand(a))
	return cmd
}

func practicePoolCommand(a *command.App) *cobra.Command {
	var conf practice.PoolConfig
	cmd := &cobra.Command{
		Use: "pool", Short: "Run a Stratum v1 pool on loopback that verifies every SHA-256d share", Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			conf.ShareEvery = 10 * time.Second
			return practice.RunPool(cmd.Context(), conf, slog.New(slog.NewTextHandler(a.Err, nil)))
		},
	}
	cmd.Flags().StringVar(&conf.Listen, "listen", PracticePoolAddr, "loopback address to listen on")
	return cmd
}

func practiceMinerCommand(a *command.App) *cobra.Command {
	var conf practice.MinerConfig
	cmd := &cobra.Command{
		Use: "miner", Short: "Run a Stratum v1 CPU miner that uses a fraction of one core", Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return practice.RunMiner(cmd.Context(), conf, a.Out) },
	}
	f := cmd.Flags()
	f.StringArrayVar(&conf.Pools, "pool", []string{PracticePoolAddr}, "pool endpoint; repeat for more, in order of preference")
	f.StringVar(&conf.Worker, "worker", "practice", "worker name")
	f.StringVar(&conf.Password, "password", "", "password for the pool")
	f.StringVar(&conf.API, "api", "", "loopback address of the statistics API; its token comes from "+minerapi.TokenEnv)
	f.Int64Var(&conf.DutyPPM, "duty-ppm", 0, "share of one core in parts per million; default 2000")
	f.DurationVar(&conf.Startup.Start, "start", 0, "how long the miner has no hashrate, as if it built a DAG")
	f.DurationVar(&conf.Startup.Tune, "tune", 0, "how long the miner tunes at a lower hashrate after its start")
	f.Int64Var((*int64)(&conf.Fee.Share), "fee-ppm", 0, "developer fee in parts per million; needs --fee-pool")
	f.StringVar(&conf.Fee.Pool, "fee-pool", "", "endpoint of the developer's pool")
	f.DurationVar(&conf.Fee.Cycle, "fee-cycle", practice.DefaultFeeCycle, "how often the miner switches to the developer's pool")
	return cmd
}

func practiceTrainCommand(a *command.App) *cobra.Command {
	var conf trainee.Config
	cmd := &cobra.Command{
		Use: "train", Short: "Run a small training job that saves checkpoints and resumes from them", Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if conf.Dir == "" {
				if conf.Dir = os.Getenv("SLUICE_CHECKPOINT_DIR"); conf.Dir == "" {
					return workload.Errorf(workload.Invalid, "the job has no checkpoint directory").Hint("give --dir, or run it as a job with checkpoint.dir")
				}
			}
			// A restarted job saves to a new directory, and resumes from that of an earlier run.
			if old := os.Getenv("SLUICE_RESUME_DIR"); old != "" {
				conf.Resume = append(conf.Resume, filepath.Clean(old))
			}
			conf.Out = a.Out
			err := trainee.Run(cmd.Context(), conf)
			if errors.Is(err, trainee.ErrSaved) { // Run has already printed that it saved a checkpoint.
				return &cli.Exit{Code: trainee.ExitCode(err)}
			}
			return err
		},
	}
	f := cmd.Flags()
	f.StringVar(&conf.Dir, "dir", "", "where checkpoints go; default SLUICE_CHECKPOINT_DIR")
	f.Int64Var(&conf.Steps, "steps", 2000, "steps to train for")
	f.DurationVar(&conf.StepEvery, "step-every", 50*time.Millisecond, "duration of each training step")
	f.Uint64Var(&conf.Seed, "seed", 1, "seed of data, first weights and batches")
	return cmd
}
