package output

import "github.com/sluice-project/sluice/cmd/sluice/cli"

// Colour is the ANSI code of a colour or style.
type Colour string

// These are the styles that commands use.
const (
	Plain  Colour = ""
	Bold   Colour = "1"
	Dim    Colour = "2"
	Red    Colour = "31"
	Green  Colour = "32"
	Yellow Colour = "33"
	Cyan   Colour = "36"
)

// Painter begins the control sequences of a stream. It is empty if colours are off. Output must stay
// understandable without colours.
type Painter string

// Paint returns s in the colour c, or unchanged if colours are off.
func (p Painter) Paint(c Colour, s string) string {
	if p == "" || c == Plain || s == "" {
		return s
	}
	return string(p) + string(c) + "m" + s + string(p) + "0m"
}

// Painter returns the painter for a stream, according to --color and the environment.
func (p *Printer) Painter(tty bool) Painter {
	always := p.View.Color == "always"
	switch {
	case always && !tty:
		return cli.PlainCSI
	case !tty || p.View.Color == "never":
		return ""
	case always || (p.Env("NO_COLOR") == "" && p.Env("TERM") != "dumb"):
		return Painter(cli.CSI)
	}
	return ""
}

// UseColour returns the colour for the name of a state, such as "mining" for a device or "failed" for a job.
func UseColour(use string) Colour {
	switch use {
	case "training", "active", "succeeded", "ready", "leader":
		return Green
	case "mining":
		return Cyan
	case "draining", "probation", "queued", "waiting", "held", "unknown":
		return Yellow
	case "quarantined", "offline", "lost", "failed", "unreachable", "fenced", "stopped", "failing":
		return Red
	case "parked", "cancelled":
		return Dim
	}
	return Plain
}
