package command

import (
	"time"

	"github.com/spf13/pflag"

	"github.com/sluice-project/sluice/workload"
)

// durationFlag is a duration that also accepts days, such as 90d, as policy documents do.
type durationFlag time.Duration

// DurationVar registers a duration flag that also accepts days, such as 90d.
func DurationVar(f *pflag.FlagSet, d *time.Duration, name string, defaultValue time.Duration, usage string) {
	*d = defaultValue
	f.Var((*durationFlag)(d), name, usage)
}

func (s *durationFlag) Set(text string) error {
	d, err := time.ParseDuration(text)
	if err != nil {
		if d, err = workload.ParseSpan(text); err != nil {
			return err
		}
	}
	*s = durationFlag(d)
	return nil
}

func (s *durationFlag) String() string {
	if *s == 0 {
		return "0"
	}
	return time.Duration(*s).String()
}

func (*durationFlag) Type() string { return "duration" }
