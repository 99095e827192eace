package main

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/sluice-project/sluice/proto/client"
	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload"
)

func holdVerb(a *app) *cobra.Command {
	return a.steerVerb("hold", "Keep jobs from starting; running jobs continue", a.hold)
}

func releaseVerb(a *app) *cobra.Command {
	return a.steerVerb("release", "Let held jobs start again", a.release)
}

func requeueVerb(a *app) *cobra.Command {
	var hold bool
	cmd := a.steerVerb("requeue", "Make running jobs save and stop, and queue them again", func(ctx context.Context, c *client.Client, id string) (*sluicev1.Job, error) {
		return a.requeue(ctx, c, id, hold)
	})
	cmd.Flags().BoolVar(&hold, "hold", false, "also put them on hold")
	return cmd
}

// steerVerb is a verb about the place of jobs in the queue.
func (a *app) steerVerb(verb, short string, steer func(context.Context, *client.Client, string) (*sluicev1.Job, error)) *cobra.Command {
	return &cobra.Command{
		Use:   verb + " JOB...",
		Short: short,
		Args: func(cmd *cobra.Command, args []string) error {
			return arguments("JOB")(cmd, args[:min(len(args), 1)])
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			c, err := a.connect()
			if err != nil {
				return err
			}
			for _, id := range args {
				j, err := steer(cmd.Context(), c, id)
				if err != nil {
					return err
				}
				if err := showOne(a, j, (*sluicev1.Job).GetId, func(j *sluicev1.Job) {
					fmt.Fprintf(a.out, "job %s %s\n", j.GetId(), steered(j))
				}); err != nil {
					return err
				}
			}
			return nil
		},
	}
}

// steered says where a job stands now.
func steered(j *sluicev1.Job) string {
	if phase := workload.Phase(j.GetPhase()); phase != workload.Active || !j.GetHeld() {
		return string(phase)
	}
	return "active, and held once this attempt ends"
}

func (a *app) hold(ctx context.Context, c *client.Client, id string) (*sluicev1.Job, error) {
	return c.HoldJob(ctx, &sluicev1.HoldJobRequest{Id: id})
}

func (a *app) release(ctx context.Context, c *client.Client, id string) (*sluicev1.Job, error) {
	return c.ReleaseJob(ctx, &sluicev1.ReleaseJobRequest{Id: id})
}

func (a *app) requeue(ctx context.Context, c *client.Client, id string, hold bool) (*sluicev1.Job, error) {
	return c.RequeueJob(ctx, &sluicev1.RequeueJobRequest{Id: id, Hold: hold})
}

// addSaves shows what of a job's work is safe and what was lost.
func (a *app) addSaves(l *lines, j *sluicev1.Job) {
	if c := j.GetCheckpoint(); c != nil {
		text := fmt.Sprintf("step %d of attempt %d, acknowledged %s", c.GetStep(), c.GetAttempt(), a.at(c.GetAtMs()))
		if c.GetBytes() > 0 {
			text += ", " + workload.FormatBytes(c.GetBytes())
		}
		if c.GetPath() != "" {
			text += ", " + c.GetPath()
		}
		text += " (" + proofs[c.GetProof()] + ")"
		if c.GetSaveMs() > 0 {
			text += ", saved in " + workload.Decimal(c.GetSaveMs()*1000, 2) + " s"
		}
		l.add("saved", "%s", text)
	}
	if p := j.GetProgress(); p.GetRefused() > 0 {
		l.add("refused", "%s, the newest because %s", count(int64(p.GetRefused()), "checkpoint"), p.GetRefusedWhy())
	}
	if lost := j.GetLost(); lost.GetAttempts() > 0 {
		l.add("lost", "%s in %s", lostWords(lost), count(int64(lost.GetAttempts()), "attempt"))
	}
}

var proofs = map[string]string{"digest": "every byte compared", "size": "its length compared", "word": "by the job's word"}

func lostWords(l *sluicev1.LostWork) string {
	if l.GetDeviceMs() == 0 {
		return "nothing"
	}
	return strings.Join([]string{workload.FormatSpan(time.Duration(l.GetDeviceMs()) * time.Millisecond), "of one GPU, worth", workload.Decimal(l.GetMicro(), 4)}, " ")
}
