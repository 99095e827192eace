package output

type Colour string

const (
	Plain  Colour = ""
	Bold   Colour = "1"
	dim    Colour = "2"
	Red    Colour = "31"
	Green  Colour = "32"
	Yellow Colour = "33"
	cyan   Colour = "36"
)

// painter colours words, or leaves them where colour is not wanted. No meaning
// is carried by colour alone.
type painter bool

func (p painter) Paint(c Colour, s string) string {
	if !p || c == Plain || s == "" {
		return s
	}
	return "\x1b[" + string(c) + "m" + s + "\x1b[0m"
}

func (a *Printer) Painter(tty bool) painter {
	switch a.View.Color {
	case "always":
		return true
	case "never":
		return false
	}
	return painter(tty && a.Env("NO_COLOR") == "" && a.Env("TERM") != "dumb")
}

func UseColour(use string) Colour {
	switch use {
	case "training", "active", "succeeded", "ready", "leader":
		return Green
	case "mining":
		return cyan
	case "draining", "probation", "queued", "waiting", "held", "unknown":
		return Yellow
	case "quarantined", "offline", "lost", "failed", "unreachable", "fenced", "stopped", "failing":
		return Red
	case "parked", "cancelled":
		return dim
	}
	return Plain
}
