package workload

import (
	"fmt"
	"strings"
)

// JobPhases lists every phase of a job, in the order of its life.
var JobPhases = []Phase{Waiting, Held, Queued, Active, Succeeded, Failed, Cancelled}

// AttemptPhases lists every phase of an attempt, in the order of its life.
var AttemptPhases = []AttemptPhase{Reserved, Starting, Running, Stopping, Exited, Preempted, Lost}

// maxChoices limits the names in one hint.
const maxChoices = 40

// UnknownNameHint returns the hint for an unknown name. It lists the known names under their plural
// noun, and suggests the nearest.
func UnknownNameHint(name, plural string, known []string) string {
	if len(known) == 0 {
		return "there are no " + plural
	}
	text := plural + ": " + strings.Join(known[:min(len(known), maxChoices)], ", ")
	if len(known) > maxChoices {
		text += fmt.Sprintf(" and %d more", len(known)-maxChoices)
	}
	if near := Nearest(name, known); near != "" {
		return fmt.Sprintf("did you mean %q? %s", near, text)
	}
	return text
}
