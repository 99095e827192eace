package change

import (
	"strings"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
)

// ForBoard returns the change that a new control board needs, and its text as Parse reads it. Both are empty if it needs none.
func ForBoard(v *state.View, p *state.BoardPlan) (c Change, document string, err error) {
	if len(p.Edits) == 0 {
		return Change{After: v.Policy}, "", nil
	}
	var edited []string
	for _, d := range p.Edits {
		edited = append(edited, string(config.Render(d)))
	}
	document = strings.Join(edited, "---\n")
	c, err = Parse(v, "", document, nil)
	return c, document, err
}
