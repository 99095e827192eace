package agentcmd

import (
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/sluice-project/sluice/agent/device/serial/bm"
	"github.com/sluice-project/sluice/agent/device/serial/emulate"
	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/cmd/sluice/command"
)

// emulateChipCommand returns the command that emulates a chain of chips on a pseudo-terminal.
func emulateChipCommand(a *command.App) *cobra.Command {
	var conf emulate.Config
	var stall time.Duration
	cmd := &cobra.Command{
		Use: "chip", Short: "Emulate a chain of hashing chips on a pseudo-terminal, and print its path", Args: command.Arguments(),
		Long: "Emulate a chain of BM13xx chips on a pseudo-terminal, and print its path. The\n" +
			"nonces are valid, but at the lower difficulty of --zero-bits. Give the agent the\n" +
			"same number:\n\n" +
			"  sluice agent --serial /dev/pts/7,zero-bits=12\n\n" +
			"Faults are rates in parts per million of the frames sent.",
		RunE: func(cmd *cobra.Command, _ []string) error {
			c, err := emulate.New(conf)
			if err != nil {
				return cli.Usagef("%v", err)
			}
			fmt.Fprintln(a.Out, c.Path())
			if stall > 0 {
				go func() {
					select {
					case <-cmd.Context().Done():
					case <-time.After(stall):
						f := conf.Faults
						f.Stalled = true
						c.SetFaults(f)
					}
				}()
			}
			return c.Run(cmd.Context())
		},
	}
	f := cmd.Flags()
	f.StringVar(&conf.Model, "model", "bm1370", "chip model: bm1362, bm1366, bm1368, bm1370 or bm1397")
	f.IntVar(&conf.Chips, "chips", 1, "number of chips in the chain")
	f.IntVar(&conf.ZeroBits, "zero-bits", 12, "difficulty of each nonce in leading zero bits, from 1 to 32; real chips use 32")
	f.IntVar(&conf.Divider, "divider", bm.ResetDivider, "divider of the line speed at power-on: 25 MHz / (8 x (divider + 1))")
	f.Int64Var(&conf.MilliC, "milli-celsius", 55_000, "temperature, if the model reports one")
	f.Uint64Var(&conf.Faults.Seed, "seed", 1, "random seed for the injected faults")
	f.IntVar(&conf.Faults.Noise, "noise", 0, "frames per million that follow random bytes")
	f.IntVar(&conf.Faults.Corrupt, "corrupt", 0, "frames per million with a flipped bit")
	f.IntVar(&conf.Faults.Drop, "drop", 0, "frames per million that lose a byte")
	f.IntVar(&conf.Faults.Split, "split", 0, "frames per million that arrive in two pieces")
	f.IntVar(&conf.Faults.Duplicate, "duplicate", 0, "frames per million that arrive twice")
	f.IntVar(&conf.Faults.BadNonce, "bad-nonce", 0, "frames per million with an invalid nonce")
	f.IntVar(&conf.Faults.Join, "join", 0, "number of frames to send in one write")
	f.IntVar(&conf.Faults.Missing, "missing", 0, "number of chips missing from the end of the chain")
	f.IntVar(&conf.Faults.DeadChip, "dead-chip", 0, "position of a chip that finds no nonces, counted from 1")
	f.BoolVar(&conf.Faults.Mute, "mute", false, "never report a nonce")
	f.BoolVar(&conf.Faults.MuteOnBaud, "mute-on-baud", false, "stop answering after a change of the baud rate")
	f.BoolVar(&conf.Faults.DeafToBaud, "deaf-to-baud", false, "ignore requests to change the baud rate")
	f.DurationVar(&stall, "stall-after", 0, "hang after this long")
	return cmd
}
