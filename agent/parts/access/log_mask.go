package access

import (
	"bytes"

	"github.com/sluice-project/sluice/agent/runner/shim"
)

// readMasked reads a log from an offset, with a star for each byte of a secret, so that offsets stay valid.
// buf must be more than twice as long as any secret.
func readMasked(dir string, offset int64, buf []byte, secrets []string) (data []byte, at int64, err error) {
	start := offset // A secret may begin before the offset.
	for _, secret := range secrets {
		start = min(start, max(offset-int64(len(secret)), 0))
	}
	for {
		span, at, next, err := readSpan(dir, start, buf)
		if err != nil {
			return nil, offset, err
		}
		masked, skip := maskSecrets(span, secrets), max(offset-at, 0)
		if skip < int64(len(masked)) {
			return masked[skip:], at + skip, nil
		}
		if next == 0 {
			return nil, offset, nil
		}
		start = next
	}
}

// readSpan fills buf from all files of a log, up to its end or a gap. next is the offset after that gap, or 0.
func readSpan(dir string, offset int64, buf []byte) (span []byte, at, next int64, err error) {
	filled, at, err := shim.ReadLog(dir, offset, buf)
	for n := filled; n > 0 && filled < len(buf); filled += n {
		end := at + int64(filled)
		if n, next, err = shim.ReadLog(dir, end, buf[filled:]); next != end {
			return buf[:filled], at, next, err
		}
	}
	return buf[:filled], at, 0, err
}

// maskSecrets returns a masked copy. It leaves out an end that may be the beginning of a secret.
func maskSecrets(text []byte, secrets []string) []byte {
	masked, end := bytes.Clone(text), len(text)
	for _, s := range secrets {
		secret := []byte(s)
		for i := range text {
			switch {
			case bytes.HasPrefix(text[i:], secret):
				copy(masked[i:], bytes.Repeat([]byte("*"), len(secret)))
			case bytes.HasPrefix(secret, text[i:]):
				end = min(end, i)
			}
		}
	}
	return masked[:end]
}
