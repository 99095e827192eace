package policycmd

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/cmd/sluice/command"
	"github.com/sluice-project/sluice/cmd/sluice/output"
	"github.com/sluice-project/sluice/scheduler/model/config"
)

// addApplyHint adds the command that applies exactly the previewed edit. A pipe cannot be read
// twice, so the command names the example that was piped in, or a private copy of the input.
func addApplyHint(a *command.App, l *output.Lines, e Edit, checkIndex int64) {
	label, pipe, files := "apply with:", "", e.from
	if at := slices.Index(files.Names, "-"); at >= 0 {
		if name := exampleWithText(e.piped); name != "" {
			pipe = "sluice example " + name + " | "
		} else if file := keepCopy(a, e.piped); file != "" {
			files.Names = slices.Clone(files.Names)
			files.Names[at] = file
		} else {
			label = "pipe it into:"
		}
	}
	l.AddCommand(label, fmt.Sprintf("%ssluice policy apply %s --check-index %d", pipe, files, checkIndex))
}

// exampleWithText returns a name for which `sluice example` prints this text, or "".
func exampleWithText(text string) string {
	prints := func(name string) bool {
		example, err := ExampleText(name)
		return err == nil && string(example) == text
	}
	files := ExampleFiles()
	if at := slices.IndexFunc(files, prints); at >= 0 {
		if short := strings.TrimSuffix(path.Base(files[at]), ".yaml"); prints(short) {
			return short
		}
		return files[at]
	}
	if at := slices.IndexFunc(files, func(file string) bool { return prints(path.Dir(file)) }); at >= 0 {
		return path.Dir(files[at])
	}
	return ""
}

// keepCopy writes piped documents into the user's cache, and returns the file. It returns "" if
// that fails, and for a text with a password, which its owner may have kept off the disk on purpose.
func keepCopy(a *command.App, text string) string {
	cache := a.Env("XDG_CACHE_HOME")
	if cache == "" {
		cache = filepath.Join(a.Env("HOME"), ".cache")
	}
	if !filepath.IsAbs(cache) || config.WithoutPasswords(text) != text {
		return ""
	}
	sum := sha256.Sum256([]byte(text))
	file := filepath.Join(cache, "sluice", fmt.Sprintf("plan-%x.yaml", sum[:6]))
	if os.MkdirAll(filepath.Dir(file), 0o700) != nil || os.WriteFile(file, []byte(text), 0o600) != nil {
		return ""
	}
	return file
}

// pipedText returns the text that came from standard input, if any.
func pipedText(sources []Source) string {
	if at := slices.IndexFunc(sources, func(s Source) bool { return s.File == "-" }); at >= 0 {
		return sources[at].Text
	}
	return ""
}
