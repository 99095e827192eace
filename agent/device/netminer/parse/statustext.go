package parse

import "strings"

// These words and prefixes classify a free-form status text as healthy or faulty.
var (
	healthyWords = map[string]bool{"ok": true, "okay": true, "normal": true, "good": true, "fine": true, "well": true, "healthy": true, "running": true, "alive": true, "active": true, "working": true,
		"work": true, "ready": true, "on": true, "online": true, "present": true, "success": true, "none": true, "stable": true, "standby": true, "idle": true, "pass": true, "passed": true}
	faultPrefixes = []string{"err", "fail", "fault", "lost", "loss", "over", "under", "low", "high", "hot", "abnormal", "bad", "broken", "dead", "missing", "miss", "stop", "alarm", "alert", "warn", "critical", "short",
		"protect", "disconnect", "unplug", "offline", "absent", "exceed", "invalid", "unable", "cannot", "timeout", "damage", "defect", "unhealthy", "unstable", "stuck", "blocked", "trip"}
)

// isHealthyStatusText reports whether a status text names no fault, like "PSU OK", "no error" or "0x0000". A
// neutral text, such as a date or a name, is healthy too.
func isHealthyStatusText(text string) bool {
	low := strings.ToLower(strings.TrimSpace(text))
	if strings.Trim(strings.TrimPrefix(low, "0x"), "0 ") == "" { // The text is an error code of zero.
		return true
	}
	words := strings.FieldsFunc(low, func(c rune) bool { return (c < 'a' || c > 'z') && (c < '0' || c > '9') && c != '\'' })
	denied, complains, numbers := false, false, len(words) > 0
	for _, w := range words {
		numbers = numbers && strings.ContainsAny(w, "0123456789")
		switch {
		case w == "no" || w == "not" || w == "without" || w == "never" || strings.HasSuffix(w, "n't"):
			denied = true
		case healthyWords[w]:
			if denied {
				return false // An example is "not ok".
			}
		case isFaultWord(w):
			complains = complains || !denied // A negated fault, as in "no error", is none.
		}
	}
	return !complains && !(numbers && len(words) == 1 && !strings.ContainsAny(low, "-:/."))
}

func isFaultWord(w string) bool {
	for _, b := range faultPrefixes {
		if strings.HasPrefix(w, b) {
			return true
		}
	}
	return false
}
