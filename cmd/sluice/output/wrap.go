package output

import (
	"fmt"
	"io"
	"strconv"
	"strings"
	"unicode"

	"golang.org/x/text/width"

	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/workload/pattern"
)

// Say prints text and a line end on standard output. On a terminal it wraps each line, and indents
// the rest below a label such as "note:". A pipe or a file gets the lines as they are.
func (p *Printer) Say(format string, args ...any) {
	say(p.Out, p.lineWidth(p.OutTTY), fmt.Sprintf(format, args...))
}

// Warn is Say for standard error.
func (p *Printer) Warn(format string, args ...any) {
	say(p.Err, p.lineWidth(p.ErrTTY), fmt.Sprintf(format, args...))
}

// leadingLabel matches a line's indentation and its label or sign, which may be painted.
var leadingLabel = pattern.New(`^ *((\S+:|(\x1b\S+m)?[+~-])(\x1b\S+)? )?`)

func say(w io.Writer, columns int, text string) {
	var b strings.Builder
	for line := range strings.SplitSeq(text, "\n") {
		label := leadingLabel.FindStringSubmatch(line)[0]
		b.WriteString(hang(label, line[len(label):], columns))
	}
	fmt.Fprint(w, b.String())
}

// lineWidth returns the columns of the terminal. It returns 0, which means no limit, for any other stream.
func (p *Printer) lineWidth(tty bool) int {
	if !tty {
		return 0
	}
	if n, err := strconv.Atoi(p.Env("COLUMNS")); err == nil && n > 0 {
		return n
	}
	if n := cli.Columns(p.Out); n > 0 {
		return n
	}
	return cli.Columns(p.Err) // Redraw collects standard output in a buffer.
}

// narrowestText is the fewest columns in which prose is still readable.
const narrowestText = 24

// hang returns the label and the text, wrapped so that all its lines begin in the same column.
func hang(label, text string, columns int) string {
	if columns == 0 {
		return label + text + "\n"
	}
	indent := textWidth(label)
	if columns-indent < narrowestText {
		indent, label, text = 2, "", label+text
	}
	return label + strings.Join(wrap(text, columns-indent), "\n"+strings.Repeat(" ", indent)) + "\n"
}

// wrap breaks text into lines of at most so many columns. A longer piece gets a line of its own.
func wrap(text string, columns int) []string {
	if textWidth(text) <= columns {
		return []string{text}
	}
	var lines []string
	line, used := "", 0
	for _, piece := range unbreakable(text, columns) {
		if used > 0 && used+textWidth(piece) > columns {
			lines = append(lines, line)
			line, used, piece = "", 0, strings.TrimLeft(piece, " ")
		}
		line += piece
		used += textWidth(piece)
	}
	return append(lines, line)
}

var (
	// figure matches a date with its time, or a number with its units, such as "2 h 10 min".
	figure = pattern.New(`^(\S*\d-\d\d )?\S*\d( (%|[kM]?Wh?|[KMGT]iB|ms|s|min|m|h|d|GPUs?|GPU-h|[A-Z]{3,4}|\S+/(h|s|kWh|GPU-h|day))(( \d+ (h|min|m))?[.,;:)]*))?( |$)`)
	// commandLine matches a command up to the punctuation that ends it.
	commandLine = pattern.New("^`?(sudo )?sluice( [^ ,;`]*[^ ,;`.])+[,;`.]*( |$)")
)

// unbreakable splits text into the parts that are never broken, each with the blanks before it. A part is
// a word, a figure with its unit, or a command, which people copy.
func unbreakable(text string, columns int) []string {
	var out []string
	for text = strings.TrimRight(text, " "); text != ""; {
		rest := strings.TrimLeft(text, " ")
		piece, _, _ := strings.Cut(rest, " ")
		if m := commandLine.FindStringSubmatch(rest); m != nil && (textWidth(m[0]) <= columns || strings.Contains(m[0], " -")) {
			piece = m[0]
		} else if m := figure.FindStringSubmatch(rest); m != nil {
			piece = m[0]
		}
		end := len(text) - len(rest) + len(strings.TrimRight(piece, " "))
		out, text = append(out, text[:end]), text[end:]
	}
	return out
}

// textWidth returns the columns that text takes on a terminal. Colours and combining marks take
// none, and East Asian characters take two.
func textWidth(text string) int {
	n, inColour := 0, false
	for _, r := range text {
		switch {
		case r == '\x1b' || inColour:
			inColour = r != 'm'
		case r <= unicode.MaxASCII:
			n++
		case unicode.Is(unicode.Mn, r):
		case isWide(r):
			n += 2
		default:
			n++
		}
	}
	return n
}

func isWide(r rune) bool {
	kind := width.LookupRune(r).Kind()
	return kind == width.EastAsianWide || kind == width.EastAsianFullwidth
}
