package command

import (
	"time"

	"github.com/spf13/pflag"

	"github.com/sluice-project/sluice/workload"
)

// spanFlag is a duration that takes days as well, as policy does: 90d.
type spanFlag time.Duration

func SpanVar(f *pflag.FlagSet, d *time.Duration, name string, preset time.Duration, usage string) {
	*d = preset
	f.Var((*spanFlag)(d), name, usage)
}

func (s *spanFlag) Set(text string) error {
	d, err := time.ParseDuration(text)
	if err != nil {
		if d, err = workload.ParseSpan(text); err != nil {
			return err
		}
	}
	*s = spanFlag(d)
	return nil
}

func (s *spanFlag) String() string {
	if *s == 0 {
		return "0"
	}
	return time.Duration(*s).String()
}

func (*spanFlag) Type() string { return "duration" }
