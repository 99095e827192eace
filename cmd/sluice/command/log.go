package command

import (
	"io"
	"log/slog"
	"strings"

	"github.com/spf13/pflag"

	"github.com/sluice-project/sluice/cmd/sluice/cli"
)

// LogFlags select the level and format of a daemon's log.
type LogFlags struct{ level, format string }

// Add registers --log-level and --log-format.
func (l *LogFlags) Add(f *pflag.FlagSet) {
	f.StringVar(&l.level, "log-level", "info", "log level: debug, info, warn or error")
	f.StringVar(&l.format, "log-format", "text", "log format: text (key=value lines) or json (one object per line)")
}

// Logger returns a logger that writes to w as the flags say.
func (l *LogFlags) Logger(w io.Writer) (*slog.Logger, error) {
	var level slog.Level
	if err := level.UnmarshalText([]byte(strings.ToUpper(l.level))); err != nil {
		return nil, cli.Usagef("--log-level %q is not one of debug, info, warn, error", l.level)
	}
	options := &slog.HandlerOptions{Level: level}
	switch l.format {
	case "json":
		return slog.New(slog.NewJSONHandler(w, options)), nil
	case "text", "":
		return slog.New(slog.NewTextHandler(w, options)), nil
	}
	return nil, cli.Usagef("--log-format %q is not one of text, json", l.format)
}

// Logger returns a logger that writes key=value lines to w.
func Logger(w io.Writer, level string) (*slog.Logger, error) {
	return (&LogFlags{level: level}).Logger(w)
}
