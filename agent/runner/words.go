package runner

import (
	"io"
	"net/url"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/agent/runner/shim"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/pattern"
)

// tailBytes is how much of a log is looked through for its last words: usage texts that
// follow an error are some kilobytes long.
const tailBytes = 16 << 10

// LastWords is what an ended workload wrote last, as one line for people: the newest line
// that tells of an error, and the last two. A stack or a usage text often follows what
// matters. What the workload was given in secret is left out.
func LastWords(dir string) string {
	var spec shim.Spec
	if shim.ReadJSON(dir, shim.SpecFile, &spec) != nil {
		return "" // what is secret cannot be told
	}
	var lines []string
	telling := -1
	for line := range strings.FieldsFuncSeq(string(tail(dir)), func(r rune) bool { return r == '\n' || r == '\r' }) {
		indented := strings.HasPrefix(line, " ") || strings.HasPrefix(line, "\t") || strings.HasPrefix(line, "-")
		line = workload.OneLine(line, tailBytes)
		if line == "" || (len(lines) > 0 && lines[len(lines)-1] == line) {
			continue
		}
		if !indented && tells.MatchString(line) {
			telling = len(lines)
		}
		lines = append(lines, line)
	}
	last := lines[max(len(lines)-2, 0):]
	if telling >= 0 && telling < len(lines)-2 {
		last = append([]string{lines[telling]}, last...)
	}
	hidden := secrets(spec)
	for i, line := range last { // whole lines: half a secret would not be known
		last[i] = workload.OneLine(hide(line, hidden), workload.MaxSaid/2)
	}
	return workload.OneLine(strings.Join(last, " | "), workload.MaxSaid)
}

// tells finds the lines that name an error.
var tells = pattern.New(`(?i)\b(?:panic|fatal|error|err|failed|cannot|can't|could not|unable to|unknown|unrecogni[sz]ed|invalid|denied|refused|not found|no such)\b`)

// tail reads the end of a log. What begins in the middle of a line is left out, as a
// secret could be cut in two there.
func tail(dir string) []byte {
	parts, err := shim.LogParts(dir)
	if err != nil {
		return nil
	}
	var text []byte
	for _, p := range slices.Backward(parts) {
		part, cut := endOf(p.Path, tailBytes-len(text))
		text = append(part, text...)
		if cut {
			_, whole, _ := strings.Cut(string(text), "\n")
			return []byte(whole)
		}
	}
	return text
}

// secretName finds the names of variables and flags whose values are nobody's business.
var secretName = pattern.New(`(?i)pass|pwd|token|secret|login|credential|auth|api[-_]?key|private`)

// secrets lists what a workload was given and must not repeat: values of its environment
// and of its flags.
func secrets(spec shim.Spec) []string {
	var out []string
	add := func(value string) {
		// "x" is what pools take for want of a password; it is in every text.
		if value != "" && value != "x" {
			out = append(out, value, url.QueryEscape(value))
		}
	}
	for _, e := range spec.Env {
		name, value, _ := strings.Cut(e, "=")
		if !secretName.MatchString(name) {
			continue
		}
		add(value)
		if _, password, ok := strings.Cut(value, ":"); ok { // of USER:PASSWORD
			add(password)
		}
	}
	for i, arg := range spec.Argv {
		if i == 0 {
			continue
		}
		if name, value, ok := strings.Cut(arg, "="); ok && strings.HasPrefix(name, "-") && secretName.MatchString(name) {
			add(value)
		}
		if flag := spec.Argv[i-1]; i > 1 && !strings.HasPrefix(arg, "-") && (flag == "-p" || (strings.HasPrefix(flag, "-") && !strings.Contains(flag, "=") && secretName.MatchString(flag))) {
			add(arg)
		}
		if u, err := url.Parse(arg); err == nil && u.User != nil {
			if password, ok := u.User.Password(); ok {
				add(password)
			}
		}
	}
	// The longest first: one may be part of another.
	slices.SortFunc(out, func(a, b string) int {
		if len(a) != len(b) {
			return len(b) - len(a)
		}
		return strings.Compare(a, b)
	})
	return slices.Compact(out)
}

const mask = "***"

// labelled finds what calls itself a secret, whoever it belongs to.
var labelled = pattern.New(`(?i)((?:pass(?:word|wd)?|token|secret|api[-_]?key|authorization)["']?\s*[:=]\s*["']?(?:bearer |basic )?|bearer )[^\s"',;|]{6,}`)

// hide takes secrets out of a text. A short one is taken out only where it stands alone,
// or little would be left.
func hide(text string, secrets []string) string {
	for _, s := range secrets {
		if len(s) >= 6 {
			text = strings.ReplaceAll(text, s, mask)
			continue
		}
		text = regexp.MustCompile(`(^|[^\pL\pN])`+regexp.QuoteMeta(s)+`($|[^\pL\pN])`).ReplaceAllString(text, "${1}"+mask+"${2}")
	}
	return labelled.ReplaceAllString(text, "${1}"+mask)
}

// endOf reads the last bytes of a file, at most limit, and whether there were more.
func endOf(path string, limit int) ([]byte, bool) {
	f, err := os.Open(path)
	if err != nil {
		return nil, false
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return nil, false
	}
	from := max(info.Size()-int64(limit), 0)
	data, err := io.ReadAll(io.LimitReader(io.NewSectionReader(f, from, info.Size()-from), int64(limit)))
	if err != nil {
		return nil, false
	}
	return data, from > 0
}
