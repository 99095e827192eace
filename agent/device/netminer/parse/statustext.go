package parse

import "strings"

// good and bad are words of free texts that tell how a part is.
var (
	healthyWords = map[string]bool{"ok": true, "okay": true, "normal": true, "good": true, "fine": true, "well": true, "healthy": true, "running": true, "alive": true, "active": true, "working": true,
		"work": true, "ready": true, "on": true, "online": true, "present": true, "success": true, "none": true, "stable": true, "standby": true, "idle": true, "pass": true, "passed": true}
	faultPrefixes = []string{"err", "fail", "fault", "lost", "loss", "over", "under", "low", "high", "hot", "abnormal", "bad", "broken", "dead", "missing", "miss", "stop", "alarm", "alert", "warn", "critical", "short",
		"protect", "disconnect", "unplug", "offline", "absent", "exceed", "invalid", "unable", "cannot", "timeout", "damage", "defect", "unhealthy", "unstable", "stuck", "blocked", "trip"}
)

// soundsHealthy reports whether a free text complains of nothing: "PSU OK", "no error", "0x0000". A
// text with neither a good nor a bad word, as a date or a name, is no complaint either.
func soundsHealthy(text string) bool {
	low := strings.ToLower(strings.TrimSpace(text))
	if strings.Trim(strings.TrimPrefix(low, "0x"), "0 ") == "" { // a code that is zero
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
				return false // "not ok"
			}
		case isFaultWord(w):
			complains = complains || !denied // "no error"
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
