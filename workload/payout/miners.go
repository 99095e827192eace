package payout

import (
	"crypto/sha256"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/workload"
)

// Miner returns the entry under which terms list an order's miner: its name and a digest. The digest
// covers the command, the program's SHA-256, and the settings that relax the node's checks.
func Miner(o workload.MineOrder) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "sluice miner 1\ncommand %q\nsha256 %q\nisolation %q\nfee %d\n", o.Command, o.SHA256, o.Isolation, o.DevFee))
	return fmt.Sprintf("%s@%x", o.Miner, sum[:16])
}

// isPlainName reports whether a server may put a word into a signed command line. Such a word names no
// payee and means nothing to a shell.
func isPlainName(word string) bool {
	return !mayRedirect(word) && !strings.ContainsFunc(word, func(r rune) bool { return !alphanumeric(r) && !strings.ContainsRune("/_-+.", r) })
}

// interpreters run their arguments as a program.
var interpreters = []string{"ash", "awk", "bash", "busybox", "csh", "dash", "env", "find", "fish", "gawk", "ksh", "lua", "mawk", "nice", "node", "nohup", "perl", "php",
	"python", "ruby", "setsid", "sh", "stdbuf", "tclsh", "tcsh", "timeout", "xargs", "zsh"}

// explainOpaque says why a command's text does not show whom it pays, or returns "". For terms that
// list no miners, that text is the only evidence.
func explainOpaque(command []string) string {
	for _, arg := range command {
		for word := range strings.FieldsSeq(arg) {
			if slices.Contains(interpreters, strings.TrimRight(path.Base(word), "0123456789.")) {
				return fmt.Sprintf("runs through %q", word)
			}
		}
		if at := strings.IndexAny(arg, "'\"`\\$;|"); at >= 0 {
			return fmt.Sprintf("has %q in it", arg[at:at+1])
		}
	}
	return ""
}

// FindForeignAddress finds, in the command line of a process that a miner has started, an address or a
// server that the miner's own command line does not name. It returns "" where there is none.
func FindForeignAddress(live, ordered []string) string {
	own := strings.Join(ordered, " ")
	for _, arg := range live[min(1, len(live)):] {
		for _, word := range words(arg) {
			if mayRedirect(word) && !strings.Contains(own, word) && !slices.ContainsFunc(words(own), func(w string) bool { return mayRedirect(w) && strings.HasPrefix(word, w) }) {
				return word
			}
		}
	}
	return ""
}
