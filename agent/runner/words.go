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

// tailBytes is how much of a log's end is searched. A usage text that follows an error can be several
// kilobytes long.
const tailBytes = 16 << 10

// LastWords summarises the end of a workload's log in one line: the newest line that names an error, and
// the last two. A stack trace or usage text often follows the line that matters. The workload's secrets
// are masked.
func LastWords(dir string) string {
	var spec shim.Spec
	if shim.ReadJSON(dir, shim.SpecFile, &spec) != nil {
		return "" // Without the spec, secrets cannot be recognised.
	}
	var lines []string
	telling := -1
	for line := range strings.FieldsFuncSeq(string(tail(dir)), func(r rune) bool { return r == '\n' || r == '\r' }) {
		indented := strings.HasPrefix(line, " ") || strings.HasPrefix(line, "\t") || strings.HasPrefix(line, "-")
		line = workload.OneLine(line, tailBytes)
		if line == "" || (len(lines) > 0 && lines[len(lines)-1] == line) {
			continue
		}
		if !indented && errorLine.MatchString(line) {
			telling = len(lines)
		}
		lines = append(lines, line)
	}
	last := lines[max(len(lines)-2, 0):]
	if telling >= 0 && telling < len(lines)-2 {
		last = append([]string{lines[telling]}, last...)
	}
	hidden := secretValues(spec)
	for i, line := range last { // Mask before truncating: half a secret would not match.
		last[i] = workload.OneLine(maskSecrets(line, hidden), workload.MaxLastOutput/2)
	}
	return workload.OneLine(strings.Join(last, " | "), workload.MaxLastOutput)
}

// errorLine finds the lines that name an error.
var errorLine = pattern.New(`(?i)\b(?:panic|fatal|error|err|failed|cannot|can't|could not|unable to|unknown|unrecogni[sz]ed|invalid|denied|refused|not found|no such)\b`)

// gpuOutOfMemory matches the last line of a traceback of PyTorch or JAX whose GPU was full. A warning of a
// program that has caught the error does not match.
var gpuOutOfMemory = pattern.New(`(?m)^(\[\w+\]: ?)*(torch\.(cuda\.)?OutOfMemoryError|[\w.]+Error: (CUDA (error: )?out of memory|RESOURCE_EXHAUSTED: Out of memory))`)

// RanOutOfGPUMemory reports whether a workload's log ends with such a traceback.
func RanOutOfGPUMemory(dir string) bool { return gpuOutOfMemory.Get().Match(tail(dir)) }

// tail reads the end of a log. It drops a partial first line, in which a secret could be cut in two.
func tail(dir string) []byte {
	parts, err := shim.LogParts(dir)
	if err != nil {
		return nil
	}
	var text []byte
	for _, p := range slices.Backward(parts) {
		part, cut := readTail(p.Path, tailBytes-len(text))
		text = append(part, text...)
		if cut {
			_, whole, _ := strings.Cut(string(text), "\n")
			return []byte(whole)
		}
	}
	return text
}

// secretName matches the names of variables and flags whose values are secret.
var secretName = pattern.New(`(?i)pass|pwd|token|secret|login|credential|auth|api[-_]?key|private`)

// secretValues lists the secret values in a workload's environment and flags.
func secretValues(spec shim.Spec) []string {
	var out []string
	add := func(value string) {
		// Pools use "x" as a dummy password, and it occurs in every text.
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
		if _, password, ok := strings.Cut(value, ":"); ok { // The value may be USER:PASSWORD.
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
	// The longest comes first, because one may be part of another.
	slices.SortFunc(out, func(a, b string) int {
		if len(a) != len(b) {
			return len(b) - len(a)
		}
		return strings.Compare(a, b)
	})
	return slices.Compact(out)
}

const mask = "***"

// labelledSecret matches any value that the text itself labels as a secret.
var labelledSecret = pattern.New(`(?i)((?:pass(?:word|wd)?|token|secret|api[-_]?key|authorization)["']?\s*[:=]\s*["']?(?:bearer |basic )?|bearer )[^\s"',;|]{6,}`)

// maskSecrets masks secrets in a text. A short one is masked only as a whole word, or little would be left.
func maskSecrets(text string, secrets []string) string {
	for _, s := range secrets {
		if len(s) >= 6 {
			text = strings.ReplaceAll(text, s, mask)
			continue
		}
		text = regexp.MustCompile(`(^|[^\pL\pN])`+regexp.QuoteMeta(s)+`($|[^\pL\pN])`).ReplaceAllString(text, "${1}"+mask+"${2}")
	}
	return labelledSecret.ReplaceAllString(text, "${1}"+mask)
}

// readTail reads the last bytes of a file, at most limit, and whether there were more.
func readTail(path string, limit int) ([]byte, bool) {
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
