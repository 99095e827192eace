package command

import (
	"testing"
	"time"

	"github.com/spf13/pflag"
)

func TestSpansOfFlags(t *testing.T) {
	const day = 24 * time.Hour
	for text, want := range map[string]time.Duration{"90d": 90 * day, "1d12h": 36 * time.Hour, "2160h": 90 * day, "30m": 30 * time.Minute, "0": 0, "0s": 0, "-5h": -5 * time.Hour,
		"90": -1, "": -1, "d": -1, "soon": -1, "1 0d": -1} {
		var got time.Duration
		f := pflag.NewFlagSet("", pflag.ContinueOnError)
		DurationVar(f, &got, "life", time.Hour, "")
		if err := f.Parse([]string{"--life", text}); (err == nil) != (want != -1) || (err == nil && got != want) {
			t.Errorf("%q is %s, %v", text, got, err)
		}
	}
}
