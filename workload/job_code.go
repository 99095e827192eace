package workload

import "strings"

// ValidDigest reports whether text is "sha256:" and 64 hexadecimal digits.
func ValidDigest(text string) bool {
	digits, ok := strings.CutPrefix(text, "sha256:")
	return ok && len(digits) == 64 && strings.Trim(digits, "0123456789abcdef") == ""
}

func (r Run) checkCode(bad func(path, format string, args ...any)) {
	switch {
	case r.Code == "":
	case !ValidDigest(r.Code):
		bad("run.code", "%q is not the digest of a snapshot: sluice run --print takes one and prints its job", r.Code)
	case r.Workdir != "":
		bad("run.workdir", "cannot stand beside run.code, whose copy is the working directory: leave one of them out")
	}
}
